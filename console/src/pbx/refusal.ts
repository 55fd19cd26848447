// The API names resources by their types in the configuration. The console calls some of them differently.

import { ApiError } from "../api";
import { tenantOfPath } from "../api/session";
import { t } from "../i18n";
import { apiWord } from "../i18n/apiWords";
import { formatMac } from "../kit";
import { type Names, fetchNames } from "../kit/names";

const NOUNS: Record<string, string> = {
  room: t("conference"),
  flow: t("call flow"),
  "ring group": t("ring group"),
  rota: t("rota"),
};

/** What a DID or location is for emergency calls, by the field that a refusal names. */
function emergencyUse(field: string, names: Names): string | undefined {
  const location = /^location [^/]+\/(\S+) callback$/.exec(field)?.[1];
  if (location) return t("callback number of location {location}", { location: names("location", location) });
  if (/^tenant \S+ main_number$/.test(field)) return t("main number");
  return /^tenant \S+ default_location$/.test(field) ? t("default location") : undefined;
}

/** Rewords the refusal to delete something that is in use, and throws it. */
export async function explainInUse(error: unknown): Promise<never> {
  const tenant = tenantOfPath(window.location.pathname);
  if (!(error instanceof ApiError) || error.status < 400 || error.status >= 500 || !tenant) throw error;
  const names = await fetchNames(tenant);
  const role = emergencyUse(error.field ?? "", names);
  if (role) throw new Error(t('This is the {role}. Choose another under "Emergency calls" first.', { role }));
  const users = error.paramsOf("referred_to")?.by as [noun: string, key: string][] | undefined;
  if (!users) throw error;
  const describe = ([noun, key]: [string, string]): string =>
    noun === "device"
      ? t("desk phone {mac}", { mac: formatMac(key) })
      : `${NOUNS[noun] ?? apiWord(noun)} ${names(noun.replace(" ", "_"), key)}`;
  const list = users.map(describe).join(", ");
  throw new Error(t("This item is still used by {list}. Remove it there first.", { list }));
}
