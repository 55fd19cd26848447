// The settings that a change of many customers can give, in words.

import type { Schemas } from "../../api";
import { t } from "../../i18n";
import { formatMoney, formatNumber } from "../../kit";

export type Terms = Schemas["CustomerTerms"];

export const LIMITS: Record<string, string> = {
  calls: t("Concurrent calls"),
  calls_per_second: t("New calls per second"),
  registrations: t("Registered phones"),
  storage_mb: t("Storage in MB"),
  sms_per_day: t("SMS parts per day"),
};

export const SPEND_LIMITS: Record<string, string> = {
  daily: t("Spend limit per day"),
  monthly: t("Spend limit per month"),
  extension_daily: t("Spend limit per extension and day"),
};

/** One line for each setting. Without a currency, amounts are in that of each customer. */
export function termLines(terms: Terms, planTitle: (name: string) => string, currency?: string): string[] {
  const { plans, rate_deck: deck, limits, credit_limit: credit, spend_limits: spending } = terms;
  const line = (label: string, value: string) => t("{label}: {value}", { label, value });
  const limitLines = (values: object | undefined, labels: Record<string, string>, format: (value: string) => string) =>
    Object.entries(values ?? {}).map(([key, value]) =>
      line(labels[key] ?? key, value === null ? t("No limit") : format(value)),
    );
  const money = (amount: string) => formatMoney(amount, currency);
  return [
    ...(plans ? [line(t("Plans"), plans.map(planTitle).join(", ") || t("None"))] : []),
    ...(deck ? [line(t("Rate deck"), deck)] : []),
    ...limitLines(limits, LIMITS, formatNumber),
    ...(credit ? [line(t("Credit limit"), money(credit))] : []),
    ...limitLines(spending, SPEND_LIMITS, money),
  ];
}
