// Weekly hours (`Mon-Fri 09:00-17:30`), weekly times (`Mon-Fri 08:55`) and holidays (`2027-03-26`, or `12-25`).

import type { Schemas } from "../../api";
import { locale, t } from "../../i18n";

/** A schedule has `open`, and a timetable has `times`. */
export type Calendar = Schemas["Schedule"] & Schemas["Timetable"];

export function hoursError(entries: string[] = []): string | undefined {
  const isInvalid = (entry: string): boolean => !/ (\d\d:\d\d)-(?!\1)\d\d:\d\d$/.test(entry);
  return entries.some(isInvalid) ? t("Each row needs a start time and a different end time.") : undefined;
}

export const timesError = (entries: string[] = []): string | undefined =>
  entries.length === 0 ? t("Choose at least one day and one time.") : undefined;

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
