// The wording of fees in advance, minimum terms, bundles of minutes, coming prices and discounts.

import type { Schemas } from "../api";
import { t, uncapitalize } from "../i18n";
import { formatAmount, formatDate, formatNumber, humanize } from "../kit";
import { isPositive } from "./money";

const FEES: Partial<Record<Schemas["ChargeKind"], string>> = {
  plan: t("Plans"),
  extensions: t("Extensions"),
  number: t("Numbers"),
  addon: t("Add-ons"),
};

const PREFIXES_SHOWN = 12;

const dayOf = (date: string) => formatDate(date, "UTC");

/** Empty for a fee in arrears. */
export const advanceText = (count = 0): string =>
  count > 0 ? t("Charged {count, plural, one {# month} other {# months}} in advance", { count }) : "";

/** The same for a plan or a product as staff have defined it. */
export const advanceTextOf = ({ charged, period_months }: Schemas["Plan"] | Schemas["Product"]): string =>
  charged === "in_advance" ? advanceText(period_months ?? 1) : "";

export const chargedUntilText = (date?: string | null): string =>
  date ? t("Charged until {date}", { date: dayOf(date) }) : "";

export const minimumUntilText = (date?: string | null): string =>
  date ? t("Minimum term until {date}", { date: dayOf(date) }) : "";

/** No change of plan shortens a term. */
export const carriedTermText = (date?: string | null): string =>
  date ? t("Your present minimum term still runs until {date}", { date: dayOf(date) }) : "";

/** When a plan is charged, and how it ends. */
export function commitmentTexts(terms: Schemas["PlanTermsView"]): string[] {
  const { months_in_advance: advance, minimum_months: months = 0, notice_days: days } = terms;
  return [
    advanceText(advance),
    months > 0 ? t("Minimum term of {months, plural, one {# month} other {# months}}", { months }) : "",
    typeof days === "number"
      ? t("{days, plural, =0 {No notice period} one {Notice period of # day} other {Notice period of # days}}", {
          days,
        })
      : "",
  ].filter(Boolean);
}

export function bundleText({ minutes, per, classes = [], prefixes = [] }: Schemas["MinuteBundle"]): string {
  const kinds = classes.length + prefixes.length > 0 ? classes : ["domestic"];
  const more = prefixes.length - PREFIXES_SHOWN;
  const covered = [
    kinds.map((kind) => uncapitalize(humanize(kind))).join(", "),
    prefixes.slice(0, PREFIXES_SHOWN).join(", ") + (more > 0 ? ` ${t("and {count} more", { count: more })}` : ""),
  ];
  const size =
    per === "extension"
      ? t("{minutes, plural, one {# minute} other {# minutes}} a month per extension", { minutes })
      : t("{minutes, plural, one {# minute} other {# minutes}} a month", { minutes });
  return `${size} (${covered.filter(Boolean).join(": ")})`;
}

/** All that a customer must know of a plan's terms before it orders. */
export const termTexts = (terms: Schemas["PlanTermsView"]): string[] => [
  ...commitmentTexts(terms),
  ...(terms.minute_bundles ?? []).map(bundleText),
];

export function bundleUseText({ name, seconds, used_s: used }: Schemas["BundleView"]): string {
  const [part, whole] = [formatNumber(used / 60), formatNumber(seconds / 60)];
  return t("Bundle {name}: {part} of {whole} minutes used this month", { name, part, whole });
}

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

export function comingCallPriceText({ from, percent, partial }: Schemas["ComingCallPriceView"]): string {
  const [date, size] = [formatDate(from), formatNumber(Math.abs(Number(percent)), 4)];
  const change =
    Number(percent) < 0
      ? t("From {date}, call prices fall by {percent}%.", { date, percent: size })
      : t("From {date}, call prices rise by {percent}%.", { date, percent: size });
  return partial ? `${change} ${t("Some rates, such as your special prices, stay as they are.")}` : change;
}

/** `settings` are those that change, in words. */
export function comingChangeText({ from, message }: Schemas["ComingChangeView"], settings: string[]): string {
  const change = t("From {date}, your terms change. {settings}.", { date: dayOf(from), settings: settings.join(". ") });
  return message ? `${change} ${message}` : change;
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
