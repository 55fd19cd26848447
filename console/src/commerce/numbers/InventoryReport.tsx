// The cost of idle numbers, and the share of the inventory at each supplier.

import { Group, Progress } from "@mantine/core";
import { ChartPie } from "lucide-react";
import { type Schemas, useAll } from "../../api";
import { Amounts } from "../../dashboard/Amounts";
import { DataTable, Stat, StatGrid, formatAmount, formatNumber, formatPercent, plural } from "../../kit";

type Row = Schemas["InventoryShareView"];

function Figures({ rows }: { rows: Row[] }) {
  const sum = (value: (row: Row) => number) => rows.reduce((total, row) => total + value(row), 0);
  const costs = (field: "monthly_cost" | "idle_cost") => {
    const currencies = rows.flatMap(({ currency }) => currency ?? []);
    const sums = currencies.map((one) => [one, sum((row) => (row.currency === one ? Number(row[field]) : 0))] as const);
    return <Amounts amounts={Object.fromEntries(sums)} />;
  };
  const [total, inService] = [sum((row) => row.total), sum((row) => row.in_service)];
  const share = total > 0 && `${formatPercent((100 * inService) / total)} of all numbers`;
  const unpriced = sum((row) => row.unpriced);
  const omitted = unpriced > 0 && `Without ${plural(unpriced, "number")} of unknown cost`;
  return (
    <StatGrid>
      <Stat label="Numbers held" value={formatNumber(total)} />
      <Stat label="In service" value={formatNumber(inService)} hint={share} />
      <Stat label="Monthly cost" value={costs("monthly_cost")} hint={omitted} />
      <Stat label="Idle cost" value={costs("idle_cost")} hint="Available and ageing numbers" />
    </StatGrid>
  );
}

const shareOf = ({ share_percent: share }: Row) => (
  <Group gap="xs" wrap="nowrap">
    <Progress value={share} w={80} aria-label="Share of the inventory" />
    {formatPercent(share)}
  </Group>
);

const count = (header: string, field: "total" | "in_service" | "available" | "aging" | "unpriced") => ({
  header,
  sort: field,
  align: "right" as const,
  secondary: field !== "total",
  cell: (row: Row) => formatNumber(row[field]),
});

const cost = (header: string, field: "monthly_cost" | "idle_cost") => ({
  header,
  align: "right" as const,
  cell: (row: Row) => row.currency && formatAmount(row[field], row.currency),
});

export function InventoryReport() {
  const rows = useAll("/v1/reports/inventory", { live: false }).data;
  return (
    <>
      {!!rows?.length && <Figures rows={rows} />}
      <DataTable
        id="report"
        list="/v1/reports/inventory"
        label="Inventory by supplier"
        live={false}
        search={false}
        defaultSort="-total"
        rowKey={(row) => `${row.supplier}/${row.currency}`}
        columns={[
          { header: "Supplier", sort: "supplier", cell: (row) => row.supplier ?? "Own numbers" },
          { header: "Costs in", cell: (row) => row.currency ?? "No cost known" },
          { header: "Share", cell: shareOf },
          count("Numbers", "total"),
          count("In service", "in_service"),
          count("Available", "available"),
          count("Ageing", "aging"),
          count("Cost unknown", "unpriced"),
          cost("Monthly cost", "monthly_cost"),
          cost("Idle cost", "idle_cost"),
        ]}
        empty={{ icon: ChartPie, title: "No numbers yet", description: "The report appears with your first numbers." }}
      />
    </>
  );
}
