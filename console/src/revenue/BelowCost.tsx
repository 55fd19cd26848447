// The destinations that customers' rate decks sell for less than every trunk costs.

import { TextInput } from "@mantine/core";
import { CircleCheck } from "lucide-react";
import type { ReactNode } from "react";
import { DataTable, Page, useUrlState } from "../kit";
import { dayOf, startOfDay } from "../kit/form/localTime";
import { keyOfLoss, useLossColumns } from "./BelowCostColumns";

export default function BelowCost(): ReactNode {
  const [[day, setDay], columns] = [useUrlState("day"), useLossColumns({ hasLinks: true })];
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
        rowKey={keyOfLoss}
        columns={columns}
        empty={{
          icon: CircleCheck,
          title: "Nothing is sold below cost",
          description: "Only trunks that have a rate deck are compared.",
        }}
      />
    </Page>
  );
}
