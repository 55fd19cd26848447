// Business hours are a call flow whose first step is `schedule`, or `night_mode` with a schedule as its `inactive` step.
// The form also edits a schedule further on in a flow, which has no night mode.

import { t } from "../../i18n";
import { type Calendar, hoursError } from "../calendar/calendar";
import { type Branch, isChanged, readBranch, withFirstStep, withStep, writeBranch } from "../routing/branch";
import { type Flow, dayStart, firstStep, isHours } from "../routing/destination";
import type { FlowProps, FlowType } from "../routing/flowViews";

export const HOURS: FlowType = {
  kind: "flow",
  texts: {
    add: t("Add schedule"),
    saved: t("Schedule saved"),
    deleted: t("Schedule deleted"),
    confirmDelete: (name) => t("Delete schedule {name}?", { name }),
    create: t("Create schedule"),
    untitled: t("New schedule"),
  },
  title: t("Business hours"),
  page: "hours",
  matches: (flow, step) => (step ? Boolean(flow.steps?.[step]?.schedule) : isHours(flow)),
  blank: { start: "hours", steps: { hours: { schedule: { open: ["Mon-Fri 09:00-17:00"] } } } },
};

export const OUTCOMES = ["open", "closed", "holiday"] as const;

export interface Hours extends Record<(typeof OUTCOMES)[number], Branch> {
  schedule: Calendar;
  nightMode?: string;
  /** Where calls go while the night mode is on. `none` is the branch `closed`. */
  night: Branch;
}

function readNight({ flow, numbers }: FlowProps): Branch {
  const [first, closed] = [firstStep(flow), flow.steps?.[dayStart(flow)]?.then?.closed];
  if (!first?.night_mode || first.then?.active === closed) return { action: "none" };
  return first.then?.active ? readBranch(flow, "active", numbers) : { action: "hangup" };
}

const scheduleStep = ({ flow, step }: FlowProps): string => step ?? dayStart(flow);
export const takesNightMode = (saved: FlowProps): boolean => scheduleStep(saved) === dayStart(saved.flow);

export function readHours(saved: FlowProps): Hours {
  const [{ flow, numbers }, at] = [saved, scheduleStep(saved)];
  const { open = [], holidays = [], holiday_lists = [] } = flow.steps?.[at]?.schedule ?? {};
  const branch = (outcome: string) => readBranch(flow, outcome, numbers, at);
  const nightMode = takesNightMode(saved) ? firstStep(flow)?.night_mode?.name : undefined;
  return {
    schedule: { open, holidays, holiday_lists },
    ...{ open: branch("open"), closed: branch("closed"), holiday: branch("holiday") },
    ...{ nightMode, night: readNight(saved) },
  };
}

/** Puts a night mode before the schedule, or changes the one that is there. */
function withNightMode(flow: Flow, name: string): Flow {
  if (firstStep(flow)?.night_mode) return withFirstStep(flow, { night_mode: { name } });
  let start = "night";
  for (let suffix = 2; start in (flow.steps ?? {}); suffix++) start = `night-${suffix}`;
  return withFirstStep({ ...flow, start }, { night_mode: { name }, then: { inactive: flow.start ?? "" } });
}

/** Removes the night mode's step. Steps that led back to it lead to the schedule. */
function withoutNightMode(flow: Flow): Flow {
  const start = dayStart(flow);
  const kept = Object.entries(flow.steps ?? {}).filter(([name]) => name !== flow.start);
  const relink = (then: Record<string, string> = {}) =>
    Object.fromEntries(Object.entries(then).map(([outcome, next]) => [outcome, next === flow.start ? start : next]));
  return {
    ...flow,
    start,
    steps: Object.fromEntries(kept.map(([name, step]) => [name, { ...step, then: relink(step.then) }])),
  };
}

export function writeHours(saved: FlowProps, hours: Hours): Flow {
  const [before, at] = [readHours(saved), scheduleStep(saved)];
  let flow = withStep(saved.flow, at, { schedule: hours.schedule });
  const hasOwnBranch = hours.nightMode !== undefined && hours.night.action !== "none";
  if (before.nightMode && !hasOwnBranch) flow = writeBranch(flow, ["active"], { action: "none" });
  if (hours.nightMode) flow = withNightMode(flow, hours.nightMode);
  else if (before.nightMode) flow = withoutNightMode(flow);
  if (hasOwnBranch && isChanged(hours.night, before.night)) flow = writeBranch(flow, ["active"], hours.night);
  for (const outcome of OUTCOMES) {
    if (isChanged(hours[outcome], before[outcome])) flow = writeBranch(flow, [outcome], hours[outcome], at);
  }
  const closed = flow.steps?.[at]?.then?.closed;
  return hours.nightMode && !hasOwnBranch && closed
    ? withFirstStep(flow, { then: { inactive: at, active: closed } })
    : flow;
}

export const periodsError = (periods: string[] = []): string | undefined =>
  periods.length === 0 ? t("Open on at least one day.") : hoursError(periods);
