// Rates in words.

import { type Schemas, useGet } from "../../api";
import { t } from "../../i18n";
import { formatMoney } from "../../kit";

export type Deck = Schemas["RateDeck"];
export type Rate = Schemas["Rate"];

export const CLASSES: Record<Schemas["NumberClass"], string> = {
  domestic: t("Domestic"),
  international: t("International"),
  mobile: t("Mobile"),
  premium: t("Premium rate"),
  satellite: t("Satellite"),
  high_risk: t("High risk"),
  inbound: t("Inbound"),
  stream: t("Audio streams"),
};

/** A price with all of its six decimal places. */
export const formatPrice = (amount: string | null | undefined, currency?: string) => formatMoney(amount, currency, 6);

/** A fee, or nothing if it is zero. */
export const formatFee = (amount: string | null | undefined, currency?: string) =>
  Number(amount) ? formatPrice(amount, currency) : undefined;

export const JURISDICTIONS: Record<Schemas["Jurisdiction"], string> = {
  interstate: t("Interstate"),
  intrastate: t("Intrastate"),
  indeterminate: t("Indeterminate"),
};

const ORIGINS_SHOWN = 3;

/** The calls that a rate applies to: "Intrastate", "From +33, +49". Empty if it applies to all. */
export function describeConditions({ jurisdiction, origins = [] }: Rate): string {
  const more =
    origins.length > ORIGINS_SHOWN ? ` ${t("and {count} more", { count: origins.length - ORIGINS_SHOWN })}` : "";
  const from =
    origins.length > 0 && t("From {origins}{more}", { origins: origins.slice(0, ORIGINS_SHOWN).join(", "), more });
  return [jurisdiction && JURISDICTIONS[jurisdiction], from].filter(Boolean).join(". ");
}

/** Tells apart the rates of a deck, several of which can share a prefix. */
export const keyOf = ({ prefix, jurisdiction, origins = [] }: Rate) =>
  [prefix, jurisdiction, ...origins.toSorted()].join(" ");

/** "$0.012 per minute, billed 60/1, $0.05 to connect". */
export function describeRate(rate: Rate, currency?: string): string {
  const conditions = describeConditions(rate);
  const suffix = conditions && ` (${conditions})`;
  if (rate.barred) return t("Barred{suffix}", { suffix });
  const extras = { "off-peak": rate.off_peak, "to connect": rate.connect, minimum: rate.minimum };
  const fees = Object.entries(extras).filter(([, amount]) => Number(amount));
  const parts = [
    t("{perMinute} per minute", { perMinute: formatPrice(rate.per_minute, currency) }),
    t("billed {increments}", { increments: rate.increments ?? "1/1" }),
    ...fees.map(([label, amount]) => `${formatPrice(amount, currency)} ${label}`),
  ];
  return parts.join(", ") + suffix;
}

/** A deck's imported versions. The one in effect replaces the deck's own rates. */
export function useVersions(name = "") {
  const query = useGet("/v1/rate-decks/{key}/versions", { path: { key: name } });
  return { query, current: query.data?.items.find(({ state }) => state === "in_force") };
}
