// Business hours are a call flow whose first step is `schedule`.

import { locale, t } from "../../i18n";
import { type Branch, isChanged, readBranch, withFirstStep, writeBranch } from "../routing/branch";
import { type Flow, firstStep, isHours } from "../routing/destination";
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
  matches: isHours,
  blank: { start: "hours", steps: { hours: { schedule: { open: ["Mon-Fri 09:00-17:00"] } } } },
};

export const OUTCOMES = ["open", "closed", "holiday"] as const;

export interface Hours extends Record<(typeof OUTCOMES)[number], Branch> {
  periods: string[];
  holidays: string[];
}

export function readHours({ flow, numbers }: FlowProps): Hours {
  const { open = [], holidays = [] } = firstStep(flow)?.schedule ?? {};
  const branch = (outcome: string) => readBranch(flow, outcome, numbers);
  return { periods: open, holidays, open: branch("open"), closed: branch("closed"), holiday: branch("holiday") };
}

export function writeHours(saved: FlowProps, hours: Hours): Flow {
  const before = readHours(saved);
  const flow = withFirstStep(saved.flow, { schedule: { open: hours.periods, holidays: hours.holidays } });
  const changed = OUTCOMES.filter((outcome) => isChanged(hours[outcome], before[outcome]));
  return changed.reduce((result, outcome) => writeBranch(result, [outcome], hours[outcome]), flow);
}

export function periodsError(periods: string[]): string | false {
  const isInvalid = (period: string) => !/ (\d\d:\d\d)-(?!\1)\d\d:\d\d$/.test(period);
  if (periods.length === 0) return t("Open on at least one day.");
  return periods.some(isInvalid) && t("Each row needs an opening time and a different closing time.");
}

/** A holiday is a date, or a month and day for every year. */
export function holidayLabel(holiday: string): string {
  const isYearly = holiday.length === "12-25".length;
  // 2024 is a leap year, so it has every day.
  const date = new Date(`${isYearly ? "2024-" : ""}${holiday}T12:00`);
  const text = date.toLocaleDateString(locale, {
    day: "numeric",
    month: "long",
    year: isYearly ? undefined : "numeric",
  });
  return isYearly ? t("{text}, every year", { text }) : text;
}
