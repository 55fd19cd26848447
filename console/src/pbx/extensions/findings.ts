// The reasons why an extension's phone does not ring.

import { type Schemas, useAll, useTenant } from "../../api";
import { explainRefusal } from "../../calls/refusals";
import { t } from "../../i18n";
import { formatDateTime, formatPhone, humanize } from "../../kit";
import { type Names, useNames } from "../../kit/names";
import type { Extension } from "./extension";

export interface Finding {
  text: string;
  /** No call rings, and not only some. */
  stopsAll?: boolean;
}

type Findings = (Finding | false)[];

const targetText = (to: string) => (to === "voicemail" ? t("Voicemail") : formatPhone(to));

export const forwardText = (to: string) => t("All calls are forwarded to {target}.", { target: targetText(to) });

function ofSettings(extension: Extension): Findings {
  const { do_not_disturb, forward, forward_except, forward_internal, refuses, one_call, calendar } = extension;
  return [
    !!do_not_disturb && { stopsAll: true, text: t("Do not disturb is on.") },
    !!forward?.always && { stopsAll: !forward_except?.length, text: forwardText(forward.always) },
    !!forward_internal?.always && {
      text: t("Internal calls are forwarded to {target}.", { target: targetText(forward_internal.always) }),
    },
    !!refuses?.length && {
      text: t("Calls from {callers} are rejected.", { callers: refuses.map(formatPhone).join(", ") }),
    },
    !!one_call && { text: t("A second caller gets a busy signal.") },
    !!calendar && { text: t("A calendar turns do not disturb on during its events.") },
  ];
}

function ofPhones(phones: Schemas["RegistrationView"][], { ring_mobile }: Extension): Finding | false {
  if (phones.some(({ state }) => state !== "unreachable")) return false;
  return {
    stopsAll: !ring_mobile,
    text: phones.length > 0 ? t("No registered phone responds.") : t("No phone is registered."),
  };
}

function ofRefusal(refused: Schemas["RefusedView"]): Finding {
  const [{ from, last }, reason] = [refused, explainRefusal(refused).remedy];
  return { text: t("A phone at {from} was refused on {time}. {reason}", { from, time: formatDateTime(last), reason }) };
}

function ofAgent({ state, reason, queues, logged_in }: Schemas["AgentView"], names: Names): Findings {
  const list = (keys: string[]) => keys.map((key) => names("queue", key)).join(", ");
  const left = queues.filter((key) => state === "away" || !logged_in.includes(key));
  const why = reason ? ` (${humanize(reason)})` : "";
  return [
    left.length > 0 && { text: t("Logged out or offline in these queues: {queues}.", { queues: list(left) }) },
    state === "paused" && { text: t("Paused in these queues: {queues}.", { queues: list(logged_in) + why }) },
  ];
}

/** A query's state. It has data only when all reads have, so that a failed read never looks like "no findings". */
export function useFindings(extension: Extension) {
  const [path, names, number] = [{ tenant: useTenant() }, useNames(), extension.number];
  const where = (field: string) => ({ path, query: { filter: `${field}:${number}` } });
  const phones = useAll("/v1/tenants/{tenant}/registrations", where("number"));
  const desks = useAll("/v1/tenants/{tenant}/extensions", where("guest"));
  const refused = useAll("/v1/tenants/{tenant}/registrations/refused", { path });
  const groups = useAll("/v1/tenants/{tenant}/ring-group-members", where("member"));
  const agents = useAll("/v1/tenants/{tenant}/agents", where("extension"));
  const failed = [phones, desks, refused, groups, agents].find(({ error }) => error);
  const state = { error: failed?.error, refetch: () => failed?.refetch() };
  if (!phones.data || !desks.data || !refused.data || !groups.data || !agents.data)
    return { ...state, data: undefined };
  const logins = [number, ...(extension.logins ?? []).map(({ username }) => username)];
  const ringsElsewhere =
    extension.pbx?.address || extension.teams_number || desks.data.some((desk) => desk.registrations);
  const findings: Findings = [
    !ringsElsewhere && ofPhones(phones.data, extension),
    ...refused.data.filter(({ user }) => logins.includes(user.replace(/@[^@]*$/, ""))).map(ofRefusal),
    ...ofSettings(extension),
    ...groups.data.map(
      ({ logged_in, display_name: name }) =>
        !logged_in && { text: t("Logged out of the ring group {name}.", { name }) },
    ),
    ...agents.data.flatMap((agent) => ofAgent(agent, names)),
  ];
  return { ...state, data: findings.filter((finding) => finding !== false) };
}
