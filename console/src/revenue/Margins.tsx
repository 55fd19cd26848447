import { Select } from "@mantine/core";
import { ChartColumn } from "lucide-react";
import type { ReactNode } from "react";
import { type Schemas, useGet } from "../api";
import { t } from "../i18n";
import { DataTable, Page, formatAmount, useUrlState } from "../kit";
import { Detail } from "../shop/Detail";
import { amountColumn, customerCell, customerHref, monthText } from "./columns";

function marginCell(row: Schemas["CustomerMarginView"]): ReactNode {
  const { margin, currency, uncosted_calls: calls, uncosted_numbers: numbers } = row;
  const color = Number(margin) < 0 ? "var(--tone-bad)" : undefined;
  return (
    <>
      <span style={{ color }}>{formatAmount(margin, currency)}</span>
      <Detail>{calls > 0 && t("Calls of unknown cost: {count, number}", { count: calls })}</Detail>
      <Detail>{numbers > 0 && t("Numbers of unknown cost: {count, number}", { count: numbers })}</Detail>
    </>
  );
}

export default function Margins(): ReactNode {
  const recorded = useGet("/v1/reports/recurring-revenue", { live: false }).data?.items ?? [];
  const months = [...new Set(recorded.map(({ month }) => month))].sort().reverse();
  const [month, setMonth] = useUrlState("month");
  const timezone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  return (
    <Page
      title={t("Margin by customer")}
      description={t("A month's fees, calls and other sales, less the cost of the calls and the phone numbers.")}
    >
      <DataTable
        list="/v1/reports/margins"
        label={t("Margin by customer")}
        search={t("Customer")}
        query={{ month: month || undefined, timezone }}
        defaultSort="-margin"
        live={false}
        toolbar={
          <Select
            aria-label={t("Month")}
            w={180}
            allowDeselect={false}
            data={months.map((value) => ({ value, label: monthText(value) }))}
            value={month || (months[0] ?? null)}
            onChange={setMonth}
          />
        }
        rowKey={({ tenant }) => tenant}
        rowHref={customerHref}
        columns={[
          { header: t("Customer"), sort: "tenant", cell: customerCell },
          amountColumn(t("Monthly fees"), "recurring", true),
          amountColumn(t("Calls"), "calls", true),
          amountColumn(t("Other sales"), "other", true),
          amountColumn(t("Revenue"), "revenue"),
          amountColumn(t("Monthly costs"), "recurring_cost", true),
          amountColumn(t("Call costs"), "call_cost", true),
          { header: t("Margin"), sort: "margin", align: "right", cell: marginCell },
        ]}
        empty={{ icon: ChartColumn, title: t("No customers yet") }}
      />
    </Page>
  );
}
