// A customer's special prices are a rate deck of its own, with a markup of 0 on the deck that it had before.

import { ApiError, api, apiUrl, useAll, useGet } from "../../api";
import type { Deck, Rate } from "../../carriers/decks/rates";
import { t } from "../../i18n";
import type { TriedWrite } from "../../kit/form/EffectSlot";
import type { Customer } from "../account";

const DECK = "/v1/rate-decks/{key}";
const TENANT = "/v1/tenants/{tenant}";
/** A name has up to 63 characters, and a second deck of the same stem ends with `.2`. */
const STEM_MAX = 60;

export interface SpecialDeck {
  customer: Customer;
  base: string;
  /** It is not stored yet, unless the customer has it. */
  deck: Deck;
}

/** A reseller's deck starts with the reseller's name. */
const stemOf = ({ name }: Customer, { reseller }: Deck) =>
  `${reseller ? `${reseller}.` : ""}special-${name}`.slice(0, STEM_MAX);

const isSpecial = ({ name }: Customer, deck: Deck) => deck.special_for === name && Number(deck.markup?.percent) === 0;

/** A markup inherits SMS and stream prices, peak hours and classes, but neither `below_cost` nor the owner. */
function newDeck(customer: Customer, base: Deck, taken: Deck[]): Deck {
  const { name: on = "", currency, below_cost, reseller } = base;
  const stem = stemOf(customer, base);
  let name = stem;
  for (let nth = 2; taken.some((one) => one.name === name); nth++) name = `${stem}.${nth}`;
  return { name, currency, below_cost, reseller, special_for: customer.name, markup: { on, percent: "0" } };
}

export function useSpecialDeck(customer: Customer): { special?: SpecialDeck; isImported?: boolean; error: unknown } {
  const path = { key: customer.account?.rate_deck ?? "" };
  const { data: current, error } = useGet(DECK, { path, keepPrevious: true });
  const base = current && isSpecial(customer, current) ? current.markup?.on : undefined;
  const stem = current ? stemOf(customer, current) : "";
  const taken = useAll("/v1/rate-decks", { query: { q: stem }, enabled: stem !== "", live: false });
  const versions = useGet("/v1/rate-decks/{key}/versions", { path, enabled: base !== undefined, live: false }).data;
  if (!current || !taken.data) return { error: error ?? taken.error };
  const deck = base ? current : newDeck(customer, current, taken.data);
  const isImported = Boolean(base && versions?.items.length);
  return { special: { customer, base: base ?? current.name ?? "", deck }, isImported, error };
}

const isAssigned = ({ customer, deck }: SpecialDeck) => customer.account?.rate_deck === deck.name;

const onDeck = (customer: Customer, rate_deck = ""): Customer => ({
  ...customer,
  account: { ...customer.account, rate_deck },
});

/** The writes of `saveRates`, for the effect on calls. */
export function triedRates(special: SpecialDeck, rates: Rate[]): TriedWrite {
  const { customer, deck } = special;
  const write = { url: apiUrl(DECK, { path: { key: deck.name } }), body: { ...deck, rates } };
  if (isAssigned(special)) return write;
  return { url: apiUrl(TENANT, { path: { tenant: customer.name } }), body: onDeck(customer, deck.name), first: write };
}

const assign = (customer: Customer, deck?: string) =>
  api.put(TENANT, { path: { tenant: customer.name ?? "" }, body: onDeck(customer, deck) });

/** A deck that something else uses stays. */
const discard = ({ name: key = "" }: Deck) => api.delete(DECK, { path: { key } }).catch(() => undefined);

async function createAndAssign(customer: Customer, deck: Deck, mayApply: boolean): Promise<unknown> {
  if (mayApply) {
    // An apply file has no `If-Match`, so it gets the latest settings. It refuses the read-only fields.
    const name = customer.name ?? "";
    const latest = await api.get(TENANT, { path: { tenant: name } });
    const settings = { ...onDeck(latest, deck.name), name, calls: undefined, registrations: undefined };
    return api.post("/v1/config", { body: { rate_decks: [deck], tenants: [settings] } });
  }
  // The deck changes no price until it is assigned.
  await api.create(DECK, { path: { key: deck.name ?? "" }, body: deck });
  return assign(customer, deck.name).catch((error: unknown) => discard(deck).then(() => Promise.reject(error)));
}

/** Without rates, the customer returns to the base deck. `mayApply` says whether the user may send an apply file. */
export async function saveRates(special: SpecialDeck, rates: Rate[], mayApply = false): Promise<unknown> {
  const { customer, base, deck } = special;
  if (rates.length === 0) return assign(customer, base).then(() => discard(deck));
  if (isAssigned(special)) return api.put(DECK, { path: { key: deck.name ?? "" }, body: { ...deck, rates } });
  return createAndAssign(customer, { ...deck, rates }, mayApply).catch((error: unknown) => {
    if (!(error instanceof ApiError) || error.reason !== "nested") throw error;
    throw new Error(t("{deck} ends a chain of four markups, so no special price can build on it.", { deck: base }));
  });
}
