// Rates in words.

import { type Schemas, useGet } from "../../api";
import { formatMoney } from "../../kit";

export type Deck = Schemas["RateDeck"];
export type Rate = Schemas["Rate"];

export const CLASSES: Record<Schemas["NumberClass"], string> = {
  domestic: "Domestic",
  international: "International",
  mobile: "Mobile",
  premium: "Premium rate",
  satellite: "Satellite",
  high_risk: "High risk",
  inbound: "Inbound",
  stream: "Audio streams",
};

/** A price with all of its six decimal places. */
export const formatPrice = (amount: string | null | undefined, currency?: string) => formatMoney(amount, currency, 6);

/** A fee, or nothing if it is zero. */
export const formatFee = (amount: string | null | undefined, currency?: string) =>
  Number(amount) ? formatPrice(amount, currency) : undefined;

export const JURISDICTIONS: Record<Schemas["Jurisdiction"], string> = {
  interstate: "Interstate",
  intrastate: "Intrastate",
  indeterminate: "Indeterminate",
};

const ORIGINS_SHOWN = 3;

/** The calls that a rate applies to: "Intrastate", "From +33, +49". Empty if it applies to all. */
export function describeConditions({ jurisdiction, origins = [] }: Rate): string {
  const more = origins.length > ORIGINS_SHOWN ? ` and ${origins.length - ORIGINS_SHOWN} more` : "";
  const from = origins.length > 0 && `From ${origins.slice(0, ORIGINS_SHOWN).join(", ")}${more}`;
  return [jurisdiction && JURISDICTIONS[jurisdiction], from].filter(Boolean).join(". ");
}

/** Tells apart the rates of a deck, several of which can share a prefix. */
export const keyOf = ({ prefix, jurisdiction, origins = [] }: Rate) =>
  [prefix, jurisdiction, ...origins.toSorted()].join(" ");

/** "$0.012 per minute, billed 60/1, $0.05 to connect". */
export function describeRate(rate: Rate, currency?: string): string {
  const conditions = describeConditions(rate);
  const suffix = conditions && ` (${conditions})`;
  if (rate.barred) return `Barred${suffix}`;
  const extras = { "off-peak": rate.off_peak, "to connect": rate.connect, minimum: rate.minimum };
  const fees = Object.entries(extras).filter(([, amount]) => Number(amount));
  const parts = [
    `${formatPrice(rate.per_minute, currency)} per minute`,
    `billed ${rate.increments ?? "1/1"}`,
    ...fees.map(([label, amount]) => `${formatPrice(amount, currency)} ${label}`),
  ];
  return parts.join(", ") + suffix;
}

/** A deck's imported versions. The one in effect replaces the deck's own rates. */
export function useVersions(name = "") {
  const query = useGet("/v1/rate-decks/{key}/versions", { path: { key: name } });
  return { query, current: query.data?.items.find(({ state }) => state === "in_force") };
}
