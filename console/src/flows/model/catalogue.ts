// All kinds of step, and access to a step's settings through its kind.

import { CircleHelp } from "lucide-react";
import { t } from "../../i18n";
import type { Names } from "../../kit/names";
import { type Flow, type Step, without, withThen } from "./flow";
import { type Field, type Kind, type KindKey, list, text, type Value, type Values } from "./kind";
import { dial, follow, queue, room, transfer } from "./kinds/connect";
import { mailbox, set, supervise } from "./kinds/features";
import { collect, directory, hold, menu, play, say } from "./kinds/input";
import { caller, fax, hangup, http, night_mode, schedule, voicemail } from "./kinds/routing";
import { stream } from "./kinds/stream";

/** The type check fails here when the API gains a kind of step. */
export const KINDS: Record<KindKey, Kind> = {
  ...{ night_mode, caller },
  ...{ menu, directory, play, collect, say, hold, schedule, http, hangup, dial },
  ...{ queue, transfer, follow, room, voicemail, fax, mailbox, set, supervise, stream },
};

export const GROUPS = [
  { label: t("Routing"), color: "orange", kinds: [schedule, night_mode, caller, menu, http, hangup] },
  { label: t("Connect"), color: "teal", kinds: [dial, directory, queue, transfer, follow, room, stream] },
  { label: t("Audio and input"), color: "blue", kinds: [play, hold, collect, say] },
  { label: t("Messages"), color: "grape", kinds: [voicemail, fax] },
  { label: t("Feature codes"), color: "gray", kinds: [mailbox, set, supervise] },
];

/** Stands for a kind that a newer node knows. The editor keeps such a step's settings as they are. */
const UNKNOWN: Kind = {
  ...hangup,
  label: t("Other step"),
  help: t("This version of the console cannot edit this step's settings. Saving keeps them."),
  icon: CircleHelp,
  summary: () => t("Settings are kept"),
};

export function kindOf(step: Step): Kind {
  return Object.values(KINDS).find(({ key }) => (step[key] ?? null) !== null) ?? UNKNOWN;
}

export function colorOf(kind: Kind): string {
  return GROUPS.find(({ kinds }) => kinds.includes(kind))?.color ?? "gray";
}

export function valuesOf(step: Step): Values {
  const kind = kindOf(step);
  return kind.read?.(step) ?? (step[kind.key] as Values | undefined) ?? {};
}

/** Changes one setting, and keeps all others, including those that the form does not show. */
export function withValue(step: Step, key: string, value: Value): Step {
  const kind = kindOf(step);
  const values = { ...valuesOf(step), [key]: value };
  const changed: Step = { ...step, ...(kind.write?.(values) ?? { [kind.key]: values }) };
  const gone = kind.named?.of(valuesOf(step)).filter((outcome) => !kind.named?.of(values).includes(outcome)) ?? [];
  return gone.reduce((result, outcome) => withThen(result, without(result.then ?? {}, outcome)), changed);
}

/** The fields that apply to the step's present settings. */
export function fieldsOf(step: Step): Field[] {
  const values = valuesOf(step);
  return kindOf(step).fields.filter((field) => field.when?.(values) ?? true);
}

/** The kind of resource that a type of field refers to. */
const NAMED: Partial<Record<Field["type"], string>> = {
  greeting: "prompt",
  queue: "queue",
  conference: "room",
  ringGroup: "ring_group",
  rota: "rota",
  flow: "flow",
  nightMode: "night_mode",
  holidayLists: "holiday_list",
};

/** A step's settings, with display names in place of keys. */
export function shownValuesOf(step: Step, names: Names): Values {
  const values = { ...valuesOf(step) };
  for (const { key, type } of fieldsOf(step)) {
    const [kind, value] = [NAMED[type], values[key]];
    if (kind && typeof value === "string") values[key] = names(kind, value);
    if (kind && Array.isArray(value)) values[key] = value.map((one) => names(kind, one));
  }
  return values;
}

export const summaryOf = (step: Step, names: Names): string => kindOf(step).summary(shownValuesOf(step, names));

/** The variables that the flow's steps set. */
export function variablesOf(flow: Flow): string[] {
  const names = Object.values(flow.steps).flatMap((step) => [text(step.collect?.as), ...list(step.http?.returns)]);
  return [...new Set(names)].filter(Boolean).sort();
}
