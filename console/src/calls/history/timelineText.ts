// The entries of a call's timeline in words. docs/guide/call-history.md defines them.

import type { Schemas } from "../../api";
import { type Tone, humanize } from "../../kit";
import { causeOf } from "../causes";
import { sipStatus } from "../sipCodes";

type Entry = Schemas["TimelineEntryView"];
type Wording = [text: string, tone?: Tone];

const RULES: Record<string, string> = {
  always: "all calls",
  busy: "on busy",
  no_answer: "on no answer",
  unreachable: "on unreachable",
  redirect: "redirected by the phone",
  dnd: "do not disturb",
  blocked: "caller blocked",
  loop: "forwarding loop",
};

/** An exit that could be a PIN or data has no name. */
const lower = (name: string) => (name ? humanize(name).toLowerCase() : "other input");

/** `party` names a number. A newer node may report a kind that is missing here. */
export function describe(entry: Entry, party: (number?: string | null) => string): { text: string; tone: Tone } {
  const [who, to, name, result] = [party(entry.party), party(entry.to), `“${entry.name ?? ""}”`, entry.result ?? ""];
  const rule = result && ` (${RULES[result] ?? lower(result)})`;
  const texts: Record<string, Wording> = {
    dialled: [`${who} dialled ${to}`, "info"],
    flow: [`Entered the call flow ${name}`],
    schedule: [`Schedule ${name}: ${lower(result)}`],
    menu: [`Menu ${name}: ${/^[\d*#]$/.test(result) ? `key ${result}` : lower(result)}`],
    step: [`Step ${name}: ${lower(result)}`],
    forward: [`${who} forwarded the call to ${to}${rule}`],
    skipped: [`${who} was not rung${rule}`, "warning"],
    queue: [`Waited in the queue ${name}`],
    callback: [`Asked the queue ${name} for a callback`],
    conference: [`Joined the conference ${name}`, "good"],
    attempt: [result === "answered" ? `Reached ${to}` : `Tried ${to}: ${causeOf(result).label}`],
    carrier: [`Carrier ${name}: ${Number(result) ? sipStatus(Number(result)) : "no final response"}`],
    connected: [`Connected to ${who}`, "good"],
    consulted: [`${who} consulted ${to}`],
    pickup: [`${who} picked up the call`],
    transfer: [`${who} transferred the call to ${to}${rule}`],
    parked: [`${who} parked the call in slot ${entry.name ?? ""}`],
    mailbox: [`Reached the mailbox of ${who}`],
    message: [`Left a message for ${who}`, "info"],
    ended: ["The call ended"],
  };
  const unknown: Wording = [humanize(entry.kind)];
  const [text, tone = "neutral"] = texts[entry.kind] ?? unknown;
  return { text, tone };
}
