// Turns the server's account of a call into the stops of a drawing. The server makes each decision: this file only
// words them, and shows a finding that it does not know as the server wrote it.

import { CircleAlert, type LucideIcon, Phone, PhoneForwarded, Server, Workflow } from "lucide-react";
import type { Message, Schemas } from "../../../api";
import { FINDINGS } from "../../../calls/findings";
import { KINDS, kindOf, summaryOf } from "../../../flows/model/catalogue";
import { type Step, own } from "../../../flows/model/flow";
import { outcomeLabel } from "../../../flows/model/outcomes";
import { sentence } from "../../../flows/model/refusal";
import { endingOf } from "../../../flows/model/transcript";
import { t } from "../../../i18n";
import { type Code, type Naming, type Wordings, reword } from "../../../i18n/server/reword";
import { ROUTE } from "../../../i18n/server/route";
import { formatDate, formatPhone, humanize } from "../../../kit";
import type { Names } from "../../../kit/names";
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
  /** What the server has found at the stop. */
  findings?: Message[];
  /** Why the call leaves the stop, such as "Closed". */
  outcome?: string;
  /** Another number of the tenant, at which the call continues. */
  continuesAt?: string;
}

function promptName(key: string, name: Naming): string {
  const shown = name.of("prompt", key);
  return shown === key ? (BUILT_IN.find((one) => one.name === key)?.label ?? humanize(key)) : shown;
}

const listOf = (value: unknown): string[] => (Array.isArray(value) ? value.map(String) : []);

const FORWARD = { label: t("Call forwarding"), icon: PhoneForwarded };
const PBX = { label: "PBX", icon: Server };

const leavesMessage = (mailbox: string): string => t("The caller can leave a message for {mailbox}.", { mailbox });

export const STOPS = {
  nobody_rings: () => t("No phone rings."),
  rings: (_, { numbers }, name) => t("Rings {phones}.", { phones: listOf(numbers).map(name).join(", ") }),
  leaves_voicemail: ({ mailbox }, _, name) => leavesMessage(name(mailbox)),
  waits_in_queue: ({ queue }, _, name) =>
    t("The caller waits in the queue {queue}.", { queue: name.of("queue", queue) }),
  queue_unstaffed: (_, { queue }, name) =>
    t("No agent is logged in to the queue {queue}.", { queue: name.of("queue", String(queue)) }),
  queue_full: (_, { queue }, name) => t("The queue {queue} is full.", { queue: name.of("queue", String(queue)) }),
  leaves_queue: () => t("The caller leaves the queue."),
  reaches_group: ({ group }, _, name) =>
    t("The call reaches the ring group {group}.", { group: name.of("ring_group", group) }),
  reaches_rota: ({ rota }, _, name) => t("The call reaches the rota {rota}.", { rota: name.of("rota", rota) }),
  rota_overflows: () => t("Nobody on the rota answers."),
  logged_out: (_, { members }, name) => t("Logged out: {members}.", { members: listOf(members).map(name).join(", ") }),
  overflows: () => t("No member answers."),
  continues_in: ({ kind, name: key }, _, name) =>
    kind === "voicemail" ? leavesMessage(name(key)) : t("The call continues in {name}.", { name: name.of(kind, key) }),
  directory_finds: ({ extension }, _, name) => t("The directory offers {person}.", { person: name(extension) }),
  joins_conference: () => t("The caller joins the conference."),
  hears: (_, { prompts }, name) =>
    t("The caller hears {audio}.", {
      audio: listOf(prompts)
        .map((key) => `“${promptName(key, name)}”`)
        .join(", "),
    }),
  hears_speech: ({ words }) => t("The caller hears {audio}.", { audio: `"${words}"` }),
  night_mode_on: () => t("The night mode is on."),
  night_mode_off: () => t("The night mode is off."),
  holiday: ({ date, name }) => t("{date} is a holiday: {name}.", { date: formatDate(date, "UTC"), name }),
  no_holiday: ({ date }) => t("{date} is in no holiday list.", { date: formatDate(date, "UTC") }),
  caller_matches_none: () => t("The caller is in none of the groups."),
  caller_matches: (_, { pattern }) => t("The caller matches {pattern}.", { pattern: String(pattern) }),
  local_time: ({ time }) => t("The local time is {time}.", { time }),
  forwards: ({ from, to }, _, name) => t("{from} forwards the call to {to}.", { from: name(from), to: name(to) }),
} satisfies Wordings;

/** What a step is that the server has made up, by its findings. */
const LOOKS: Partial<Record<Code, Look>> = {
  nobody_rings: KINDS.dial,
  rings: KINDS.dial,
  reaches_group: KINDS.dial,
  reaches_rota: KINDS.dial,
  leaves_voicemail: KINDS.voicemail,
  waits_in_queue: KINDS.queue,
  queue_unstaffed: KINDS.queue,
  joins_conference: KINDS.room,
};

/** The findings outside a call flow that say where a call goes. The others are about the caller, or about prices. */
const OTHER_STOPS: Record<string, Look> = {
  forward: FORWARD,
  limit: { label: t("Concurrent call limit"), icon: CircleAlert },
  pbx: PBX,
  target: { label: t("Destination"), icon: CircleAlert },
};

/** `undefined` for a finding that has no wording. */
export const findingText = (found: Message, name: Naming): string | undefined =>
  reword({ ...ROUTE, ...FINDINGS, ...STOPS }, found, name);

/** The English text of a finding, without the name of its call flow's step. */
export const bareText = ({ text, params }: Message): string =>
  params.step ? text.replace(`${params.step}: `, "") : text;

function addLine(stop: Stop, found: Message, step: Step | undefined, name: Naming): void {
  stop.findings = [...(stop.findings ?? []), found];
  const [outcome, end] = endingOf(found);
  if (outcome) {
    if (end) stop.lines.push(t("The call ends."));
    else stop.outcome = step ? outcomeLabel(step, outcome) : (own(KINDS.dial.outcomes, outcome) ?? humanize(outcome));
    return;
  }
  const look = LOOKS[found.code as Code];
  const line = findingText(found, name) ?? sentence(bareText(found));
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
    transcript.map(({ step, found, message }) => ({
      step: "flow",
      found,
      message: { ...message, params: { ...message.params, step } },
    })),
    steps,
    name,
  );
}

/** The stops of an explanation. */
export function stopsOf(findings: Finding[], steps: Record<string, Step> | undefined, name: Naming): Stop[] {
  const stops: Stop[] = [];
  for (const { step: kind, message } of findings) {
    const id = String(message.params.step ?? "");
    const [step, other, last] = [own(steps, id), own(OTHER_STOPS, kind), stops.at(-1)];
    const next = message.code === "routes_to" && String(message.params.number);
    if (next && last) last.continuesAt = next;
    else if (other) {
      const stop = { ...other, lines: [] };
      addLine(stop, message, undefined, name);
      // A forward or a refusal belongs to the step that dials, which may go on after it.
      if (last?.step) last.lines.push(...stop.lines);
      else stops.push(stop);
    } else if (kind === "flow") {
      const isSame = last?.step === id && !last.outcome;
      const stop: Stop = isSame ? last : { ...lookOf(id, step, name), step: id, lines: [] };
      if (!isSame) stops.push(stop);
      addLine(stop, message, step, name);
    }
  }
  return stops;
}

export function namingOf(extensions: Map<string, string> | undefined, of: Names): Naming {
  const name = (number: string) =>
    extensions?.get(number) ? `${extensions.get(number)} (${number})` : formatPhone(number);
  return Object.assign(name, { of });
}
