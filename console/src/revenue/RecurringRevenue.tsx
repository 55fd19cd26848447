import { ChartColumn } from "lucide-react";
import type { ReactNode } from "react";
import { type Schemas, useGet } from "../api";
import { t } from "../i18n";
import { DataTable, Page, Section, Stat, StatGrid, TimeChart, formatAmount, formatNumber, formatPercent } from "../kit";
import { amountColumn, monthText } from "./columns";

type Month = Schemas["RecurringRevenueView"];

/** The share of the customers of the month before that have left. */
function churnOf({ customers, new_customers: won, lost_customers: lost }: Month): number | undefined {
  const before = customers - (won ?? 0) + (lost ?? 0);
  return typeof lost === "number" && before > 0 ? (100 * lost) / before : undefined;
}

const countColumn = (header: string, field: "customers" | "new_customers" | "lost_customers") => ({
  header,
  align: "right" as const,
  cell: (month: Month) => formatNumber(month[field]),
});

function Trend({ months, currency }: { months: Month[]; currency: string }): ReactNode {
  const label = `${t("Recurring revenue")} (${currency})`;
  if (months.length < 2) return null;
  return (
    <Section title={label}>
      <TimeChart
        label={label}
        times={months.map(({ month }) => new Date(`${month}-01T00:00`).getTime())}
        series={[{ label: t("Monthly fees"), kind: "bars", values: months.map(({ recurring }) => Number(recurring)) }]}
        format={(amount) => formatAmount(amount, currency)}
      />
    </Section>
  );
}

export default function RecurringRevenue(): ReactNode {
  const rows = useGet("/v1/reports/recurring-revenue", { live: false }).data?.items ?? [];
  const running = rows.filter(({ month }) => month === rows.at(-1)?.month);
  return (
    <Page
      title={t("Recurring revenue")}
      description={t("The monthly fees of plans, extensions, numbers and add-ons, at the end of each month.")}
    >
      {running.length > 0 && (
        <StatGrid>
          {running.map(({ currency, recurring, customers: count }) => (
            <Stat
              key={currency}
              label={`${t("Monthly fees")} (${currency})`}
              value={formatAmount(recurring, currency)}
              hint={t("{count, plural, one {# customer} other {# customers}}", { count })}
            />
          ))}
        </StatGrid>
      )}
      {running.map(({ currency }) => (
        <Trend key={currency} currency={currency} months={rows.filter((row) => row.currency === currency)} />
      ))}
      <DataTable
        list="/v1/reports/recurring-revenue"
        label={t("Recurring revenue")}
        search={false}
        defaultSort="-month"
        live={false}
        rowKey={({ month, currency }) => month + currency}
        columns={[
          { header: t("Month"), sort: "month", cell: ({ month }) => monthText(month) },
          amountColumn(t("Monthly fees"), "recurring"),
          amountColumn(t("Fees won"), "new_recurring", true),
          amountColumn(t("Fees lost"), "lost_recurring", true),
          amountColumn(t("Other changes"), "changed_recurring", true),
          countColumn(t("Customers"), "customers"),
          countColumn(t("New customers"), "new_customers"),
          countColumn(t("Lost customers"), "lost_customers"),
          { header: t("Churn"), align: "right", cell: (month) => formatPercent(churnOf(month)) },
        ]}
        empty={{ icon: ChartColumn, title: t("No customers yet") }}
      />
    </Page>
  );
}
