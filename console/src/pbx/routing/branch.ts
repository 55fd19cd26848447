// Reads and writes what follows an outcome of a step, by default the first. All other parts of the flow stay as they are.

import type { Schemas } from "../../api";
import { t } from "../../i18n";
import { formatPhone } from "../../kit/format";
import type { Names } from "../../kit/names";
import { phoneNumberError, toNumber } from "../names";
import { type Flow, isDid, split } from "./destination";

type Step = Schemas["Step"];

/** `none`: the outcome has no next step. `steps`: it continues with steps that only the flow editor can show. */
export type Action =
  | "none"
  | "steps"
  | "hangup"
  | "extension"
  | "flow"
  | "queue"
  | "room"
  | "rota"
  | "voicemail"
  | "number"
  | "play"
  | "directory";

export interface Branch {
  action: Action;
  /** The extension, queue, rota, room or number. For the action `flow`, it is `flow:NAME` or `ring_group:NAME`. */
  target?: string;
  greeting?: string;
  /** A greeting that plays before the action. */
  intro?: string;
}

/** Whether a greeting can play before this action. */
export const takesIntro = (action?: Action) => action !== undefined && !["none", "steps", "play"].includes(action);

export const VOICEMAIL_GREETING = "leave-a-message";

/** A transfer to the internal number of a call flow or ring group counts as one to that flow or group. */
function fromTransfer({ to, flow }: NonNullable<Step["transfer"]>, numbers: Schemas["Number"][]): Branch {
  if (flow) return { action: "flow", target: `flow:${flow}` };
  const [kind, name] = split(numbers.find(({ number }) => number === to && !isDid(number))?.to);
  const isNamed = kind === "flow" || kind === "ring_group";
  return isNamed ? { action: "flow", target: `${kind}:${name}` } : { action: "number", target: to };
}

function fromStep(step: Step, numbers: Schemas["Number"][]): Branch {
  const { dial, transfer, queue, room, voicemail, play, hangup, then } = step;
  if (Object.keys(then ?? {}).length > 0) return { action: "steps" };
  if (dial?.to?.length === 1) return { action: "extension", target: dial.to[0] };
  if (dial?.ring_group) return { action: "flow", target: `ring_group:${dial.ring_group}` };
  if (dial?.rota) return { action: "rota", target: dial.rota };
  if (transfer) return fromTransfer(transfer, numbers);
  if (typeof queue === "string") return { action: "queue", target: queue };
  if (room) return { action: "room", target: room };
  if (voicemail) return { action: "voicemail", target: voicemail.of, greeting: voicemail.greeting };
  if (play) return { action: "play", greeting: play.prompt };
  if (step.directory) return { action: "directory" };
  return { action: hangup ? "hangup" : "steps" };
}

/** The step that follows `step`, if `step` only plays a greeting before it. */
const afterIntro = (flow: Flow, step?: Step) => (step?.play ? flow.steps?.[step.then?.done ?? ""] : undefined);

export function readBranch(flow: Flow, outcome: string, numbers: Schemas["Number"][], at = flow.start ?? ""): Branch {
  const step = flow.steps?.[flow.steps?.[at]?.then?.[outcome] ?? ""];
  const next = afterIntro(flow, step);
  const greeted = next && fromStep(next, numbers);
  if (greeted && takesIntro(greeted.action)) return { ...greeted, intro: step?.play?.prompt };
  return step ? fromStep(step, numbers) : { action: "none" };
}

/** `before` supplies the settings that the form does not show, if the kind of step stays. */
function toStep({ action, target = "", greeting }: Branch, before?: Step): Step | undefined {
  const [kind, name] = target.split(":");
  const steps: Partial<Record<Action, Step>> = {
    hangup: { hangup: {} },
    directory: { directory: { ...before?.directory } },
    extension: { dial: { ...(before?.dial?.to?.length === 1 && before.dial), to: [target] } },
    flow: kind === "ring_group" ? { dial: { ring_group: name } } : { transfer: { flow: name } },
    number: { transfer: { to: toNumber(target) } },
    queue: { queue: target },
    room: { room: target },
    rota: { dial: { rota: target } },
    voicemail: { voicemail: { ...before?.voicemail, of: target, greeting: greeting ?? VOICEMAIL_GREETING } },
    play: { play: { prompt: greeting ?? "" } },
  };
  return steps[action];
}

/** The steps that a call can reach, nearest first. */
export function reachable({ start = "", steps = {} }: Flow): Set<string> {
  const found = new Set([start]);
  for (const name of found) Object.values(steps[name]?.then ?? {}).forEach((next) => found.add(next));
  return found;
}

export function withStep(flow: Flow, at: string, changes: Step): Flow {
  return { ...flow, steps: { ...flow.steps, [at]: { ...flow.steps?.[at], ...changes } } };
}

export const withFirstStep = (flow: Flow, changes: Step): Flow => withStep(flow, flow.start ?? "", changes);

/** A step's name cannot have `*` or `#`. */
const stepName = (outcome: string) =>
  /^[\d*#]+$/.test(outcome)
    ? `key-${outcome.replaceAll("*", "star").replaceAll("#", "hash")}`
    : outcome.replace("_", "-");

function freeName(steps: Record<string, Step>, base: string): string {
  let name = base;
  for (let suffix = 2; name in steps; suffix++) name = `${base}-${suffix}`;
  return name;
}

/** Points `outcomes` at the steps of `branch`, and drops the steps that only the old branch used. */
export function writeBranch(flow: Flow, outcomes: [string, ...string[]], branch: Branch, at = flow.start ?? ""): Flow {
  if (branch.action === "steps") return flow;
  const links = flow.steps?.[at]?.then ?? {};
  const former = flow.steps?.[links[outcomes[0]] ?? ""];
  const step = toStep(branch, afterIntro(flow, former) ?? former);
  const then = Object.fromEntries(Object.entries(links).filter(([outcome]) => !outcomes.includes(outcome)));
  const unlinked = withStep(flow, at, { then });
  const [before, after] = [reachable(flow), reachable(unlinked)];
  const kept = Object.entries(unlinked.steps ?? {}).filter(([name]) => after.has(name) || !before.has(name));
  const steps = Object.fromEntries(kept);
  if (!step) return { ...flow, steps };
  let name = freeName(steps, stepName(outcomes[0]));
  steps[name] = step;
  if (branch.intro && takesIntro(branch.action)) {
    const intro = { play: { prompt: branch.intro }, then: { done: name } };
    name = freeName(steps, "greeting");
    steps[name] = intro;
  }
  for (const outcome of outcomes) then[outcome] = name;
  return withStep({ ...flow, steps }, at, { then });
}

export const isChanged = (a: Branch, b: Branch) =>
  a.action !== b.action || a.target !== b.target || a.greeting !== b.greeting || a.intro !== b.intro;

export const branchError = (branch: Branch, saved: Branch) =>
  branch.action === "number" && isChanged(branch, saved) && phoneNumberError(branch.target);

export function branchLabel({ action, target }: Branch, names: Names): string {
  const [kind = "", key = ""] = target?.split(":") ?? [];
  const labels: Record<Action, string> = {
    none: t("Hang up"),
    hangup: t("Hang up"),
    steps: t("Further call flow steps"),
    extension: t("Extension {target}", { target }),
    flow: names(kind, key),
    queue: t("Queue {target}", { target: names("queue", target ?? "") }),
    room: t("Conference {target}", { target: names("room", target ?? "") }),
    rota: t("Rota {target}", { target: names("rota", target ?? "") }),
    voicemail: t("Voicemail of {target}", { target }),
    number: t("Forward to {target}", { target: formatPhone(target) }),
    play: t("Announcement"),
    directory: t("Dial by name"),
  };
  return labels[action];
}
