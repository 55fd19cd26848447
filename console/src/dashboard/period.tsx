// The period of a report. The URL keeps it, and its days are those of the browser's time zone.

import { Group, SegmentedControl, Select, TextInput } from "@mantine/core";
import { t } from "../i18n";
import { setUrlParams, useNow, useUrlState } from "../kit";

export interface Period {
  since: Date;
  /** The first moment after the period. */
  until: Date;
  /** The width of a chart's bars. */
  step: "hour" | "day";
  error?: string;
}

const DEFAULT = "30d";
const DAY_MS = 86_400_000;
const DAYS_MAX = 1_000;

const RECENT = [
  { value: "today", label: t("Today") },
  { value: "7d", label: t("7 days") },
  { value: "30d", label: t("30 days") },
];
const ALL = [
  ...RECENT,
  { value: "month", label: t("This month") },
  { value: "last-month", label: t("Last month") },
  { value: "custom", label: t("Custom") },
];

/** The start of a report's day, such as "2030-01-31", or of its hour, which has an offset. */
export const startOf = (key: string) => new Date(key.includes("T") ? key : `${key}T00:00`);

const addDays = (day: Date, days: number) => new Date(day.getFullYear(), day.getMonth(), day.getDate() + days);
/** The browser's day of a moment, such as "2030-01-31". */
export const dateText = (day: Date) =>
  new Date(day.getTime() - day.getTimezoneOffset() * 60_000).toISOString().slice(0, 10);

function between(since: Date, until: Date): Period {
  return { since, until, step: until.getTime() - since.getTime() > 2.5 * DAY_MS ? "day" : "hour" };
}

function named(name: string, now: Date): Period {
  const month = (offset: number) => new Date(now.getFullYear(), now.getMonth() + offset);
  if (name === "last-month") return between(month(-1), month(0));
  const days = { today: 1, "7d": 7 }[name] ?? 30;
  return between(name === "month" ? month(0) : addDays(now, 1 - days), addDays(now, 1));
}

export function usePeriod(): Period {
  const now = new Date(useNow(60_000));
  const [[name], [first], [last]] = [useUrlState("period", DEFAULT), useUrlState("first"), useUrlState("last")];
  if (name !== "custom") return named(name, now);
  const custom = between(startOf(first), addDays(startOf(last), 1));
  const days = Math.round((custom.until.getTime() - custom.since.getTime()) / DAY_MS);
  if (days >= 1 && days <= DAYS_MAX) return custom;
  return {
    ...named(DEFAULT, now),
    error: t("Choose 1 to {daysMax} days. The report shows the last 30 days.", { daysMax: DAYS_MAX }),
  };
}

/** The start of each day or hour of the period, in milliseconds. */
export function stepsOf({ since, until, step }: Period): number[] {
  const steps: number[] = [];
  for (let at = since; at < until; at = step === "day" ? addDays(at, 1) : new Date(at.getTime() + DAY_MS / 24)) {
    steps.push(at.getTime());
  }
  return steps;
}

export function PeriodSwitch() {
  const [name, setName] = useUrlState("period", DEFAULT);
  return <SegmentedControl aria-label={t("Period")} size="sm" data={RECENT} value={name} onChange={setName} />;
}

function DateInput({ name, label, error }: { name: string; label: string; error?: string }) {
  const [date, setDate] = useUrlState(name);
  return <TextInput type="date" w={160} {...{ label, error }} value={date} onChange={(e) => setDate(e.target.value)} />;
}

export function PeriodPicker() {
  const [name] = useUrlState("period", DEFAULT);
  const { since, until, error } = usePeriod();
  const choose = (period: string | null) => {
    const [first, last] = period === "custom" ? [dateText(since), dateText(addDays(until, -1))] : [];
    setUrlParams({ period, first, last });
  };
  return (
    <Group gap="sm" align="flex-start">
      <Select label={t("Period")} w={160} data={ALL} value={name} allowDeselect={false} onChange={choose} />
      {name === "custom" && <DateInput name="first" label={t("First day")} />}
      {name === "custom" && <DateInput name="last" label={t("Last day")} error={error} />}
    </Group>
  );
}
