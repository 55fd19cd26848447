// The wording of fees in advance, coming prices and discounts.

import type { Schemas } from "../api";
import { t } from "../i18n";
import { formatAmount, formatDate, formatNumber } from "../kit";
import { isPositive } from "./money";

const FEES: Partial<Record<Schemas["ChargeKind"], string>> = {
  plan: t("Plans"),
  extensions: t("Extensions"),
  number: t("Numbers"),
  addon: t("Add-ons"),
};

const dayOf = (date: string) => formatDate(date, "UTC");

/** Empty for a fee in arrears. */
export const advanceText = (count = 0): string =>
  count > 0 ? t("Charged {count, plural, one {# month} other {# months}} in advance", { count }) : "";

/** The same for a plan or a product as staff have defined it. */
export const advanceTextOf = ({ charged, period_months }: Schemas["Plan"] | Schemas["Product"]): string =>
  charged === "in_advance" ? advanceText(period_months ?? 1) : "";

export const chargedUntilText = (date?: string | null): string =>
  date ? t("Charged until {date}", { date: dayOf(date) }) : "";

export function comingPriceText(price: Schemas["ComingPriceView"], title: string, currency: string): string {
  const [date, amount] = [dayOf(price.from), formatAmount(price.monthly, currency)];
  if (!isPositive(price.per_extension)) {
    return t("From {date}, {title} costs {amount} a month.", { date, title, amount });
  }
  const each = formatAmount(price.per_extension, currency);
  return t("From {date}, {title} costs {amount} a month, and {each} for each further extension.", {
    date,
    title,
    amount,
    each,
  });
}

export function discountText({ percent, on = [], from, until }: Schemas["Discount"]): string {
  const fees = on.map((kind) => FEES[kind] ?? kind).join(", ");
  return [
    t("{percent}% off monthly fees", { percent: formatNumber(percent, 6) }) + (fees && ` (${fees})`),
    from && t("from {date}", { date: dayOf(from) }),
    until && t("until {date}", { date: dayOf(until) }),
  ]
    .filter(Boolean)
    .join(", ");
}
