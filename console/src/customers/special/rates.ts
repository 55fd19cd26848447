// The rates that give one customer a special price. A longer prefix of the base deck would win over the special one, so
// each gets a copy at the special price.

import type { Rate } from "../../carriers/decks/rates";

export interface SpecialPrice {
  prefix: string;
  price?: string;
  /** The rate of the prefix, and its copies for longer prefixes. */
  rates: Rate[];
}

/** What the base deck has for a prefix. */
export interface BaseRates {
  /** Those of the longest prefix that matches it. */
  matching: Rate[];
  longer: Rate[];
}

export const appliesToAll = ({ origins = [], jurisdiction }: Rate): boolean => origins.length === 0 && !jurisdiction;

export const prefixesOf = (rates: Rate[]): string[] => [...new Set(rates.map(({ prefix }) => prefix))];

/** Groups a deck's own rates. A prefix belongs to the nearest shorter one if it has the same price. */
export function specialPricesOf(rates: Rate[] = []): SpecialPrice[] {
  const all: SpecialPrice[] = [];
  for (const prefix of prefixesOf(rates).sort()) {
    const own = rates.filter((rate) => rate.prefix === prefix);
    const price = own.find(({ barred }) => !barred)?.per_minute;
    const shorter = all.findLast((one) => prefix.startsWith(one.prefix));
    if (shorter && shorter.price === price) shorter.rates.push(...own);
    else all.push({ prefix, price, rates: own });
  }
  return all;
}

const ratesWithout = (prices: SpecialPrice[], prefix: string): Rate[] =>
  prices.filter((one) => one.prefix !== prefix).flatMap(({ rates }) => rates);

/** The longer rates that a special price can replace: not those of a barred prefix, or under another special price. */
export function replaceable(longer: Rate[], prefix: string, prices: SpecialPrice[]): Rate[] {
  const others = prices.map((one) => one.prefix).filter((other) => other.length > prefix.length);
  const open = new Set(prefixesOf(longer.filter(({ barred }) => !barred)));
  return longer.filter((rate) => open.has(rate.prefix) && !others.some((other) => rate.prefix.startsWith(other)));
}

/** Increments, fees, conditions and barring stay. The price applies at all hours. */
const repriced = (rate: Rate, price: string): Rate =>
  rate.barred ? rate : { ...rate, per_minute: price, off_peak: undefined };

/** The rates of the prefix itself, of which one applies to all callers. */
export function ownRates(prefix: string, price: string, matching: Rate[]): Rate[] {
  const { increments, connect, minimum } = matching.find(({ barred }) => !barred) ?? {};
  const general = matching.some(appliesToAll) ? [] : [{ prefix, increments, connect, minimum }];
  // The class of a shorter prefix is inherited. Stated for this one, it could beat a built-in class.
  const moved = (rate: Rate) =>
    rate.prefix === prefix ? rate : { ...rate, prefix, name: undefined, class: undefined };
  return [...matching.map(moved), ...general].map((rate) => repriced(rate, price));
}

/** All of the deck's rates, with this price added or changed. */
export function ratesWith(prices: SpecialPrice[], prefix: string, price: string, base: BaseRates): Rate[] {
  const copies = replaceable(base.longer, prefix, prices).map((rate) => repriced(rate, price));
  const added = [...ownRates(prefix, price, base.matching), ...copies];
  // A shorter special price gives up its copies under this prefix.
  const kept = prices.flatMap((one) =>
    one.prefix.length > prefix.length ? one.rates : one.rates.filter((rate) => !rate.prefix.startsWith(prefix)),
  );
  return [...kept, ...added];
}

/** All of the deck's rates without one price. A shorter special price takes over its prefixes. */
export function ratesAfterRemoval(prices: SpecialPrice[], { prefix, rates }: SpecialPrice): Rate[] {
  const price = prices.findLast((one) => one.prefix !== prefix && prefix.startsWith(one.prefix))?.price;
  return [...ratesWithout(prices, prefix), ...(price ? rates.map((rate) => repriced(rate, price)) : [])];
}
