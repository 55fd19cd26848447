// The destinations that customers' rate decks sell for less than every trunk costs.

import { TextInput } from "@mantine/core";
import { CircleCheck } from "lucide-react";
import type { ReactNode } from "react";
import type { Schemas } from "../api";
import { DataTable, Page, StatusBadge, TextLink, formatNumber, useUrlState } from "../kit";
import { dayOf, startOfDay } from "../kit/form/localTime";
import { useTenantNames } from "../kit/names";
import { Detail } from "../shop/Detail";
import { describeRate } from "../carriers/decks/rates";
import { destinationOf } from "../carriers/destination";
import { deckPath, trunkPath } from "../carriers/paths";

type Loss = Schemas["BelowCostView"];

const destination = ({ prefix, price, cost }: Loss) => (
  <>
    {prefix}
    <Detail>{[price, cost].find((rate) => rate.prefix === prefix && rate.name)?.name ?? destinationOf(prefix)}</Detail>
  </>
);

const price = (loss: Loss) => (
  <>
    <TextLink href={deckPath(loss.deck)}>{loss.deck}</TextLink>
    <Detail>{describeRate(loss.price, loss.currency)}</Detail>
  </>
);

const cost = (loss: Loss) => (
  <>
    <TextLink href={trunkPath(loss.trunk)}>{loss.trunk}</TextLink>
    <Detail>{describeRate(loss.cost, loss.cost_currency)}</Detail>
  </>
);

const outcome = ({ refused }: Loss) => (
  <StatusBadge tone={refused ? "bad" : "warning"}>{refused ? "Refused" : "Connected at a loss"}</StatusBadge>
);

export default function BelowCost(): ReactNode {
  const [[day, setDay], nameOf] = [useUrlState("day"), useTenantNames()];
  const customers = ({ tenant_count: count, tenants }: Loss) => (
    <>
      {formatNumber(count)}
      <Detail>{tenants.map(nameOf).join(", ") + (count > tenants.length ? ", …" : "")}</Detail>
    </>
  );
  return (
    <Page
      title="Sold below cost"
      description="The destinations for which customers pay less than every trunk costs, called or not."
    >
      <TextInput
        type="date"
        label="With the rates of"
        description="Today, if empty."
        w={200}
        min={dayOf()}
        max="9999-12-31"
        value={day}
        onChange={(event) => setDay(event.currentTarget.value)}
      />
      <DataTable
        list="/v1/reports/below-cost"
        label="Destinations sold below cost"
        search="Prefix, rate deck or trunk"
        query={{ at: day > dayOf() ? startOfDay(day) : undefined }}
        live={false}
        rowKey={(loss) => JSON.stringify([loss.deck, loss.prefix, loss.price, loss.cost])}
        columns={[
          { header: "Destination", sort: "prefix", cell: destination },
          { header: "Sold by", sort: "deck", cell: price },
          { header: "Cheapest trunk", sort: "trunk", cell: cost },
          { header: "Customers", sort: "tenant_count", cell: customers },
          { header: "Calls", cell: outcome },
        ]}
        empty={{
          icon: CircleCheck,
          title: "Nothing is sold below cost",
          description: "Only trunks that have a rate deck are compared.",
        }}
      />
    </Page>
  );
}
