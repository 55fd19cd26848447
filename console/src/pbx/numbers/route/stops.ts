// Turns the server's account of a call into the stops of a drawing. The server makes each decision: this file only
// words them, and shows a finding that it does not know as the server wrote it.

import { CircleAlert, type LucideIcon, Phone, PhoneForwarded, Server, Workflow } from "lucide-react";
import type { Schemas } from "../../../api";
import { FINDINGS } from "../../../calls/findings";
import { KINDS, kindOf, summaryOf } from "../../../flows/model/catalogue";
import { type Step, own } from "../../../flows/model/flow";
import { outcomeLabel } from "../../../flows/model/outcomes";
import { sentence } from "../../../flows/model/refusal";
import { t } from "../../../i18n";
import { reword } from "../../../i18n/server/reword";
import { ROUTE } from "../../../i18n/server/route";
import { formatDate, formatPhone, humanize } from "../../../kit";
import { type Names, withNames } from "../../../kit/names";
import { BUILT_IN } from "../../greetings/builtIn";

type Finding = Schemas["StepView"];

interface Look {
  label: string;
  icon: LucideIcon;
}

export interface Stop extends Look {
  /** The call flow's step, if the stop is one. */
  step?: string;
  /** The step's settings, such as a schedule's opening hours. */
  summary?: string;
  lines: string[];
  /** Why the call leaves the stop, such as "Closed". */
  outcome?: string;
  /** Another number of the tenant, at which the call continues. */
  continuesAt?: string;
}

/** Names an extension, and groups a phone number. `of` names a resource. */
export type Naming = ((number: string) => string) & { of: Names };
type Wording = [pattern: RegExp, word: (parts: string[], name: Naming) => string, look?: Look];

function promptName(key: string, name: Naming): string {
  const shown = name.of("prompt", key);
  return shown === key ? (BUILT_IN.find((one) => one.name === key)?.label ?? humanize(key)) : shown;
}

/** `audio` is a list of prompts' keys, or else words, such as a spoken sentence. */
const promptNames = (audio: string, name: Naming): string =>
  /^[\w.-]+(, [\w.-]+)*$/.test(audio) ? audio.replace(/[^, ]+/g, (key) => `“${promptName(key, name)}”`) : audio;

const FORWARD = { label: t("Call forwarding"), icon: PhoneForwarded };
const PBX = { label: "PBX", icon: Server };

const WORDINGS: Wording[] = [
  ...FINDINGS,
  [/^nobody rings$/, () => t("No phone rings."), KINDS.dial],
  [
    /^(\S+(?:, \S+)*) rings?(?:, and the call is answered)?$/,
    ([numbers = ""], name) => t("Rings {phones}.", { phones: numbers.split(", ").map(name).join(", ") }),
    KINDS.dial,
  ],
  [
    /^the caller leaves a voicemail for (\S+)$/,
    ([mailbox = ""], name) => t("The caller can leave a message for {mailbox}.", { mailbox: name(mailbox) }),
    KINDS.voicemail,
  ],
  [
    /^the caller waits in the queue ([^\s,]+)/,
    ([queue = ""], name) => t("The caller waits in the queue {queue}.", { queue: name.of("queue", queue) }),
    KINDS.queue,
  ],
  [
    /^no agent is logged in at the queue (\S+)$/,
    ([queue = ""], name) => t("No agent is logged in to the queue {queue}.", { queue: name.of("queue", queue) }),
    KINDS.queue,
  ],
  [/^the caller leaves the queue /, () => t("The caller leaves the queue.")],
  [
    /^the call reaches the ring group (.+)$/,
    ([group = ""], name) => t("The call reaches the ring group {group}.", { group: name.of("ring_group", group) }),
    KINDS.dial,
  ],
  [
    /^logged out: (.+)$/,
    ([members = ""], name) => t("Logged out: {members}.", { members: members.split(", ").map(name).join(", ") }),
  ],
  [/^no member answers, /, () => t("No member answers.")],
  [
    /^the call continues in the mailbox (\S+)$/,
    ([mailbox = ""], name) => t("The caller can leave a message for {mailbox}.", { mailbox: name(mailbox) }),
  ],
  [
    /^the call continues in the (.+) (\S+)$/,
    ([noun = "", key = ""], name) => t("The call continues in {name}.", { name: name.of(noun.replace(" ", "_"), key) }),
  ],
  [
    /^the directory finds extension (\S+)$/,
    ([person = ""], name) => t("The directory offers {person}.", { person: name(person) }),
  ],
  [/^the caller joins the conference$/, () => t("The caller joins the conference."), KINDS.room],
  [
    /^the caller hears (.+?)(?: in a loop)?$/,
    ([audio = ""], name) => t("The caller hears {audio}.", { audio: promptNames(audio, name) }),
  ],
  [/^the night mode is on$/, () => t("The night mode is on.")],
  [/^the night mode is off$/, () => t("The night mode is off.")],
  [
    /^(\S+) is a holiday: (.+)$/,
    ([date, name]) => t("{date} is a holiday: {name}.", { date: formatDate(date, "UTC"), name }),
  ],
  [/^(\S+) is in no holiday list$/, ([date]) => t("{date} is in no holiday list.", { date: formatDate(date, "UTC") })],
  [/^the caller matches no pattern$/, () => t("The caller is in none of the groups.")],
  [/^the caller matches (.+)$/, ([pattern]) => t("The caller matches {pattern}.", { pattern })],
  [/^the local time is \w+ (\S+)$/, ([time]) => t("The local time is {time}.", { time })],
  [
    /^(\S+) forwards the call to (\S+)/,
    ([from = "", to = ""], name) => t("{from} forwards the call to {to}.", { from: name(from), to: name(to) }),
  ],
];

/** The findings outside a call flow that say where a call goes. The others are about the caller, or about prices. */
const OTHER_STOPS: Record<string, Look> = {
  forward: FORWARD,
  limit: { label: t("Concurrent call limit"), icon: CircleAlert },
  pbx: PBX,
  target: { label: t("Destination"), icon: CircleAlert },
};

/** `undefined` for a finding that has no wording. */
export function findingText(found: string, name: Naming): string | undefined {
  const [pattern, word] = WORDINGS.find(([one]) => one.test(found)) ?? [];
  return word?.(pattern?.exec(found)?.slice(1) ?? [], name) ?? reword(ROUTE, withNames(found, name.of));
}

function addLine(stop: Stop, found: string, step: Step | undefined, name: Naming): void {
  const [, outcome, end] = /^ends with ([^\s,]+)(, and the call ends)?$/.exec(found) ?? [];
  if (outcome) {
    if (end) stop.lines.push(t("The call ends."));
    else stop.outcome = step ? outcomeLabel(step, outcome) : (own(KINDS.dial.outcomes, outcome) ?? humanize(outcome));
    return;
  }
  const [, , look] = WORDINGS.find(([one]) => one.test(found)) ?? [];
  const line = findingText(found, name) ?? sentence(found);
  // A menu repeats its greeting for each try.
  if (line !== stop.lines.at(-1)) stop.lines.push(line);
  // The server makes up the steps of an extension, a queue or a mailbox, and their names mean nothing to the user.
  // A queue that rings its overflow is still a queue.
  if (look && !step && stop.icon !== KINDS.queue.icon) Object.assign(stop, { label: look.label, icon: look.icon });
}

function lookOf(id: string, step: Step | undefined, name: Naming): Look & Pick<Stop, "summary"> {
  if (!step) return { label: humanize(id), icon: Workflow };
  const [only = "", ...others] = step.dial?.to ?? [];
  if (/^\d+$/.test(only) && others.length === 0) return { label: t("Extension"), icon: Phone };
  const { label, icon } = kindOf(step);
  return { label, icon, summary: summaryOf(step, name.of) };
}

/** The stops of a simulation's transcript. `steps` are those of the saved call flow, if the call is in one. */
export function stopsOfFlow(transcript: Finding[], steps: Record<string, Step> | undefined, name: Naming): Stop[] {
  return stopsOf(
    transcript.map(({ step, found }) => ({ step: "flow", found: `${step}: ${found}` })),
    steps,
    name,
  );
}

/** The stops of an explanation. */
export function stopsOf(findings: Finding[], steps: Record<string, Step> | undefined, name: Naming): Stop[] {
  const stops: Stop[] = [];
  for (const { step: kind, found } of findings) {
    const [, id = "", text = found] = (kind === "flow" && /^(.*?): (.*)$/s.exec(found)) || [];
    const [step, other, last] = [own(steps, id), own(OTHER_STOPS, kind), stops.at(-1)];
    const next = kind === "target" && /^(\S+) routes to /.exec(found)?.[1];
    if (next && last) last.continuesAt = next;
    else if (other) {
      const stop = { ...other, lines: [] };
      addLine(stop, text, undefined, name);
      // A forward or a refusal belongs to the step that dials, which may go on after it.
      if (last?.step) last.lines.push(...stop.lines);
      else stops.push(stop);
    } else if (kind === "flow") {
      const isSame = last?.step === id && !last.outcome;
      const stop: Stop = isSame ? last : { ...lookOf(id, step, name), step: id, lines: [] };
      if (!isSame) stops.push(stop);
      addLine(stop, text, step, name);
    }
  }
  return stops;
}

export function namingOf(extensions: Map<string, string> | undefined, of: Names): Naming {
  const name = (number: string) =>
    extensions?.get(number) ? `${extensions.get(number)} (${number})` : formatPhone(number);
  return Object.assign(name, { of });
}
