// The columns of the destinations that are sold below cost.

import type { Schemas } from "../api";
import { describeRate } from "../carriers/decks/rates";
import { destinationOf } from "../carriers/destination";
import { deckPath, trunkPath } from "../carriers/paths";
import { type Column, StatusBadge, TextLink, formatNumber } from "../kit";
import { useTenantNames } from "../kit/names";
import { Detail } from "../shop/Detail";

export type Loss = Schemas["BelowCostView"];

export const keyOfLoss = (loss: Loss): string => JSON.stringify([loss.deck, loss.prefix, loss.price, loss.cost]);

const destination = ({ prefix, price, cost }: Loss) => (
  <>
    {prefix}
    <Detail>{[price, cost].find((rate) => rate.prefix === prefix && rate.name)?.name ?? destinationOf(prefix)}</Detail>
  </>
);

const outcome = ({ refused }: Loss) => (
  <StatusBadge tone={refused ? "bad" : "warning"}>{refused ? "Refused" : "Connected at a loss"}</StatusBadge>
);

/** A link would leave a page with an unsaved change, so such a page has none. */
export function useLossColumns({ hasLinks }: { hasLinks: boolean }): Column<Loss>[] {
  const nameOf = useTenantNames();
  const rate = (name: string, href: string, terms: string) => (
    <>
      {hasLinks ? <TextLink href={href}>{name}</TextLink> : name}
      <Detail>{terms}</Detail>
    </>
  );
  const price = (loss: Loss) => rate(loss.deck, deckPath(loss.deck), describeRate(loss.price, loss.currency));
  const cost = (loss: Loss) => rate(loss.trunk, trunkPath(loss.trunk), describeRate(loss.cost, loss.cost_currency));
  const customers = ({ tenant_count: count, tenants }: Loss) => (
    <>
      {formatNumber(count)}
      <Detail>{tenants.map(nameOf).join(", ") + (count > tenants.length ? ", …" : "")}</Detail>
    </>
  );
  return [
    { header: "Destination", sort: "prefix", cell: destination },
    { header: "Sold by", sort: "deck", cell: price },
    { header: "Cheapest trunk", sort: "trunk", cell: cost },
    { header: "Customers", sort: "tenant_count", cell: customers },
    { header: "Calls", cell: outcome },
  ];
}
