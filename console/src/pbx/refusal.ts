// The API names resources by their types in the configuration. The console calls some of them differently.

import { ApiError } from "../api";
import { t } from "../i18n";
import { formatMac } from "../kit";

const NOUNS: Record<string, string> = { room: t("conference"), flow: t("call flow") };

/** What a DID or location is for emergency calls, by the field that a refusal names. */
function emergencyUse(field: string): string | undefined {
  const location = /^location [^/]+\/(\S+) callback$/.exec(field)?.[1];
  if (location) return t("callback number of location {location}", { location });
  if (/^tenant \S+ main_number$/.test(field)) return t("main number");
  return /^tenant \S+ default_location$/.test(field) ? t("default location") : undefined;
}

/** Rewords the refusal to delete something that is in use, and throws it. */
export function explainInUse(error: unknown): never {
  const role = error instanceof ApiError && emergencyUse(error.field ?? "");
  if (role) throw new Error(t('This is the {role}. Choose another under "Emergency calls" first.', { role }));
  const users = error instanceof ApiError && /^is referred to by ([^;]+)/.exec(error.message)?.[1];
  if (!users) throw error;
  const list = users
    .replace(/(?<=^|, )(room|flow)(?= )/g, (noun) => NOUNS[noun] ?? noun)
    .replace(/\bdevice (\w{12})\b/g, (_, mac: string) => t("desk phone {mac}", { mac: formatMac(mac) }));
  throw new Error(t("This item is still used by {list}. Remove it there first.", { list }));
}
