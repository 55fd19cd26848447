// Words the findings of an explained call that both the route tester and the drawing of a number show.

import type { Schemas } from "../api";
import { t } from "../i18n";
import type { Wordings } from "../i18n/server/reword";
import { causeOf } from "./causes";

export type Member = Schemas["ExplainedMemberView"];
/** Names an extension, and groups a phone number. */
type Naming = (number: string) => string;

/** The caller that withholds its number. */
export const ANONYMOUS = "anonymous";

const REASONS: Record<string, string> = {
  blocked: t("caller blocked"),
  busy: t("busy"),
  caller: t("is the caller"),
  dnd: t("do not disturb"),
  leads_elsewhere: t("its calls go to a mailbox or a call flow"),
  logged_out: t("logged out"),
  outside_hours: t("outside its hours"),
  paused: t("paused"),
  refused: t("the call is refused"),
  unreachable: t("no registered phone"),
  wrap_up: t("in wrap-up"),
};

export const reasonText = (reason: string): string => REASONS[reason] ?? reason.replaceAll("_", " ");

const skipped = (party: string, reason: string) => t("{party} is skipped ({reason}).", { party, reason });
const available = (agent: string) => t("The agent {agent} is available.", { agent });

export function memberText({ number, result, reason }: Member, name: Naming): string {
  if (result === "skipped") return skipped(name(number), reasonText(reason ?? "refused"));
  return result === "available" ? available(name(number)) : t("Rings {phones}.", { phones: name(number) });
}

export const FINDINGS = {
  skipped: ({ reason }, { number }, name) => skipped(name(String(number)), reasonText(reason)),
  call_refused: ({ cause }, { number }, name) => skipped(name(String(number)), causeOf(cause).label),
  agent_available: ({ agent }, _, name) => available(name(agent)),
  all_calls_in_use: ({ limit }) =>
    t("The limit of {limit, plural, one {# call} other {# concurrent calls}} is reached.", { limit: Number(limit) }),
  slot_empty: ({ slot }) => t("No call is parked in {slot}.", { slot }),
  can_park: ({ slot, by }, _, name) =>
    t("No call is parked in {slot}, so {by} can park its call.", { slot, by: name(by) }),
  nothing_to_pick_up: () => t("No call rings that could be picked up."),
  nothing_to_pull: ({ by }, _, name) => t("{by} has no call to pull.", { by: name(by) }),
  takes_call: ({ by }, _, name) => t("{by} takes over a call.", { by: name(by) }),
} satisfies Wordings;
