// Opening hours (`Mon-Fri 09:00-17:30`) and holidays (`2027-03-26`, or `12-25` for every year).

import { language, t } from "../../i18n";

export function hoursError(entry: string): string | undefined {
  const [from, to] = entry.split(" ")[1]?.split("-") ?? [];
  if (!from || !to) return t("Enter an opening time and a closing time.");
  return from === to ? t("The opening time and the closing time must differ.") : undefined;
}

export function describeHoliday(entry: string): string {
  const isYearly = entry.length === "12-25".length;
  // 2024 is a leap year, so it has every day that can recur.
  const date = new Date(`${isYearly ? "2024-" : ""}${entry}T12:00`);
  const format = new Intl.DateTimeFormat(language === "en" ? "en-GB" : language, {
    day: "numeric",
    month: "long",
    year: isYearly ? undefined : "numeric",
  });
  return isYearly ? t("{day}, every year", { day: format.format(date) }) : format.format(date);
}
