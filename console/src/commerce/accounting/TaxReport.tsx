import { Switch } from "@mantine/core";
import { Percent } from "lucide-react";
import type { ReactNode } from "react";
import type { Query, Schemas } from "../../api";
import { CHARGE_KINDS } from "../../customers/fields/TaxFields";
import { DataTable, formatAmount, formatNumber, humanize, useUrlState } from "../../kit";
import { Detail } from "../../shop/Detail";

type Row = Schemas["TaxReportView"];

const KINDS: Record<Row["kind"], string> = { tax: "Tax", surcharge: "Surcharge", calls: "Revenue" };
const KEY: (keyof Row)[] = ["issuer", "kind", "name", "place", "percent", "monthly", "category"];

function nameOf({ kind, name, category }: Row): ReactNode {
  if (kind === "calls")
    return name === "calls" ? "Other calls" : (CHARGE_KINDS.find(({ value }) => value === name)?.label ?? name);
  return (
    <>
      {name ?? "No tax"}
      <Detail>{category && category !== "standard" && humanize(category)}</Detail>
    </>
  );
}

function rateOf({ kind, percent, monthly, currency }: Row): ReactNode {
  if (kind === "tax") return percent ? `${Number(percent)} %` : "Not known yet";
  return monthly && `${formatAmount(monthly, currency)} a line`;
}

const amountOf = ({ kind, amount, currency, issuer_tax, issuer_currency }: Row): ReactNode =>
  kind !== "calls" ? (
    <>
      {formatAmount(amount, currency)}
      <Detail>{kind === "tax" && issuer_tax && issuer_currency && formatAmount(issuer_tax, issuer_currency)}</Detail>
    </>
  ) : null;

export function TaxReport({ query }: { query: Query }): ReactNode {
  const [jurisdictions, setJurisdictions] = useUrlState("jurisdictions");
  return (
    <DataTable
      id="tax"
      list="/v1/reports/tax"
      label="Tax report"
      query={{ ...query, jurisdictions: Boolean(jurisdictions) }}
      search={false}
      live={false}
      toolbar={
        <Switch
          label="Call revenue by jurisdiction"
          my={8}
          checked={Boolean(jurisdictions)}
          onChange={(event) => setJurisdictions(event.currentTarget.checked ? "yes" : null)}
        />
      }
      rowKey={(row) => [...KEY.map((field) => row[field]), row.currency, row.issuer_currency].join("/")}
      columns={[
        { header: "Issuer", cell: (row) => row.issuer },
        { header: "Kind", secondary: true, cell: (row) => KINDS[row.kind] },
        { header: "Name", cell: nameOf },
        { header: "Place", cell: (row) => row.place },
        { header: "Rate", cell: rateOf },
        { header: "Lines", align: "right", cell: (row) => formatNumber(row.lines, 2) },
        { header: "Documents", secondary: true, align: "right", cell: (row) => row.documents },
        { header: "Net", align: "right", cell: (row) => formatAmount(row.net, row.currency) },
        { header: "Amount", align: "right", cell: amountOf },
      ]}
      empty={{
        icon: Percent,
        title: "No invoices are dated in this period",
        description: "A month's invoices are dated on the first day of the next.",
      }}
    />
  );
}
