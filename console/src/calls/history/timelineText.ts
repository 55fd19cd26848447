// The entries of a call's timeline in words. docs/guide/call-history.md defines them.

import type { Schemas } from "../../api";
import { t, uncapitalize } from "../../i18n";
import { type Tone, humanize } from "../../kit";
import type { Names } from "../../kit/names";
import { causeOf } from "../causes";
import { sipStatus } from "../sipCodes";

type Entry = Schemas["TimelineEntryView"];
type Wording = [text: string, tone?: Tone];

const RULES: Record<string, string> = {
  always: t("all calls"),
  busy: t("on busy"),
  no_answer: t("on no answer"),
  unreachable: t("no phone online"),
  redirect: t("redirected by the phone"),
  dnd: t("do not disturb"),
  blocked: t("caller blocked"),
  logged_out: t("logged out"),
  paused: t("paused"),
  refused: t("the call is refused"),
  wrap_up: t("in wrap-up"),
  loop: t("forwarding loop"),
};

/** An exit that could be a PIN or data has no name. */
const lower = (name: string) => (name ? uncapitalize(humanize(name)) : t("other input"));

/** The kinds of entry that name a resource of another kind. */
const NAMED: Record<string, string> = { callback: "queue", conference: "room" };

/** An entry with a result says why the caller left for one of the queue's destinations. */
function queueText(name: string, result: string): string {
  if (result === "timeout") return t("Nobody answered in the queue {name}", { name });
  if (result === "full") return t("The queue {name} was full", { name });
  if (result === "unstaffed") return t("No agent was logged in to the queue {name}", { name });
  if (result) return t("Left the queue {name} with key {result}", { name, result });
  return t("Waited in the queue {name}", { name });
}

/** A skipped extension also has a busy attempt at the same moment, which says nothing more. */
export function withoutRepeats(entries: Entry[]): Entry[] {
  const skips = entries.filter(({ kind }) => kind === "skipped");
  const isSkipped = ({ to, at }: Entry) =>
    skips.some((skip) => skip.party === to && Math.abs(Date.parse(skip.at) - Date.parse(at)) < 1_000);
  return entries.filter((entry) => entry.kind !== "attempt" || entry.result !== "busy" || !isSkipped(entry));
}

/** `party` names a number. A newer node may report a kind that is missing here. */
export function describe(
  entry: Entry,
  party: (number?: string | null) => string,
  names: Names,
): { text: string; tone: Tone } {
  const label = names(NAMED[entry.kind] ?? entry.kind, entry.name ?? "");
  const [who, to, name, result] = [party(entry.party), party(entry.to), `“${label}”`, entry.result ?? ""];
  const rule = result && ` (${RULES[result] ?? lower(result)})`;
  const texts: Record<string, Wording> = {
    dialled: [t("{who} dialled {to}", { who, to }), "info"],
    flow: [t("Entered the call flow {name}", { name })],
    schedule: [t("Business hours: {result}", { result: lower(result) })],
    night_mode: [result === "active" ? t("The night mode was on") : t("The night mode was off")],
    caller: [
      result === "other"
        ? t("The caller was in none of the groups")
        : t("The caller was in the group {result}", { result }),
    ],
    menu: [
      t("Menu {name}: {value}", {
        name,
        value: /^[\d*#]$/.test(result) ? t("key {result}", { result }) : lower(result),
      }),
    ],
    directory: [t("Chose {to} by name", { to })],
    direct_dial: [t("Menu {name}: dialled {to}", { name, to })],
    step: [t("Step {name}: {result}", { name, result: lower(result) })],
    forward: [t("{who} forwarded the call to {to}{rule}", { who, to, rule })],
    skipped: [t("{who} was not rung{rule}", { who, rule: result === "busy" ? ` (${t("busy")})` : rule }), "warning"],
    ring_group: [
      result === "overflow"
        ? t("Nobody answered in the ring group {name}", { name })
        : t("Rang the group {name}", { name }),
    ],
    rota: [
      result === "overflow" ? t("Nobody answered on the rota {name}", { name }) : t("Rang the rota {name}", { name }),
    ],
    queue: [queueText(name, result)],
    callback: [t("Asked the queue {name} for a callback", { name })],
    conference: [t("Joined the conference {name}", { name }), "good"],
    attempt: [
      result === "answered"
        ? t("Reached {to}", { to })
        : t("Tried {to}: {label}", { to, label: causeOf(result).label }),
    ],
    carrier: [
      t("Carrier {name}: {result}", {
        name,
        result: Number(result) ? sipStatus(Number(result)) : t("no final response"),
      }),
    ],
    connected: [t("Connected to {who}", { who }), "good"],
    consulted: [t("{who} consulted {to}", { who, to })],
    pickup: [t("{who} picked up the call", { who })],
    transfer: [t("{who} transferred the call to {to}{rule}", { who, to, rule })],
    parked: [t("{who} parked the call in slot {name}", { who, name: entry.name ?? "" })],
    mailbox: [
      result === "login" ? t("Logged in to the mailbox of {who}", { who }) : t("Reached the mailbox of {who}", { who }),
    ],
    message: [
      result === "fax" ? t("Received a fax for {who}", { who }) : t("Left a message for {who}", { who }),
      "info",
    ],
    ended: [t("The call ended")],
  };
  const unknown: Wording = [humanize(entry.kind)];
  const [text, tone = "neutral"] = texts[entry.kind] ?? unknown;
  return { text, tone };
}
