// Words the findings of an explained call that both the route tester and the drawing of a number show.

import type { Schemas } from "../api";
import { t } from "../i18n";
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

type Wording = [pattern: RegExp, word: (parts: string[], name: Naming) => string];

const skip = (pattern: RegExp, reason: string): Wording => [
  pattern,
  ([party = ""], name) => skipped(name(party), reasonText(reason)),
];

/** The sentences are those of crates/switching/src/routing/explain.rs and its `walk.rs`. */
export const FINDINGS: Wording[] = [
  skip(/^(\S+) is the caller, so the group skips it$/, "caller"),
  skip(/^(\S+) is skipped: it is on DND$/, "dnd"),
  skip(/^(\S+) is skipped: it blocks this caller$/, "blocked"),
  skip(/^(\S+) is skipped: it has no registered phone$/, "unreachable"),
  skip(/^(\S+) is skipped: its calls go to a mailbox or a call flow$/, "leads_elsewhere"),
  skip(/^(\S+) is skipped: it is in wrap-up$/, "wrap_up"),
  skip(/^(\S+) is skipped: it is paused$/, "paused"),
  skip(/^(\S+) is skipped: it is logged out$/, "logged_out"),
  skip(/^(\S+) is skipped: it is busy$/, "busy"),
  skip(/^(\S+) is skipped: it is outside its hours$/, "outside_hours"),
  skip(/^(\S+) is skipped: a call to it is refused$/, "refused"),
  [/^a call to (\S+) is refused: (\S+)$/, ([to = "", cause = ""], name) => skipped(name(to), causeOf(cause).label)],
  [/^the agent (\S+) is available$/, ([agent = ""], name) => available(name(agent))],
  [
    /^the tenant is using all of its (\d+) concurrent call/,
    ([limit]) =>
      t("The limit of {limit, plural, one {# call} other {# concurrent calls}} is reached.", { limit: Number(limit) }),
  ],
  [/^no call is parked in (\S+)$/, ([slot]) => t("No call is parked in {slot}.", { slot })],
  [
    /^no call is parked in (\S+), so (\S+) can park its call$/,
    ([slot, by = ""], name) => t("No call is parked in {slot}, so {by} can park its call.", { slot, by: name(by) }),
  ],
  [/^no call rings that could be picked up$/, () => t("No call rings that could be picked up.")],
  [/^(\S+) has no call to pull$/, ([by = ""], name) => t("{by} has no call to pull.", { by: name(by) })],
  [/^(\S+) takes over a call$/, ([by = ""], name) => t("{by} takes over a call.", { by: name(by) })],
];
