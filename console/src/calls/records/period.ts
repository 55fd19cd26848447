// The periods by which call records are filtered. Days start in the browser's time zone, as the table's times do.

import { t } from "../../i18n";

export const PERIODS = [
  { value: "today", label: t("Today") },
  { value: "yesterday", label: t("Yesterday") },
  { value: "7d", label: t("Last 7 days") },
  { value: "last-week", label: t("Last calendar week") },
  { value: "30d", label: t("Last 30 days") },
  { value: "month", label: t("This month") },
  { value: "last-month", label: t("Last month") },
  { value: "custom", label: t("Custom dates") },
];

export interface Bounds {
  since?: string;
  until?: string;
}

function startOfDay(date: string, daysLater = 0): string | undefined {
  const day = new Date(`${date}T00:00`);
  day.setDate(day.getDate() + daysLater);
  // A date input reports years such as 0002 while one is typed.
  return day.getFullYear() > 1970 && day.getFullYear() < 10_000 ? day.toISOString() : undefined;
}

/** `first` and `last` are the dates of a custom period, both included. */
export function boundsOf(period: string, now: Date, first: string, last: string): Bounds {
  const day = (offset: number) => new Date(now.getFullYear(), now.getMonth(), now.getDate() + offset).toISOString();
  const month = (offset: number) => new Date(now.getFullYear(), now.getMonth() + offset).toISOString();
  const monday = -((now.getDay() + 6) % 7);
  const bounds: Record<string, Bounds> = {
    today: { since: day(0) },
    yesterday: { since: day(-1), until: day(0) },
    "7d": { since: day(-6) },
    "last-week": { since: day(monday - 7), until: day(monday) },
    "30d": { since: day(-29) },
    month: { since: month(0) },
    "last-month": { since: month(-1), until: month(0) },
    custom: { since: startOfDay(first), until: startOfDay(last, 1) },
  };
  return bounds[period] ?? {};
}
