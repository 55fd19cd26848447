import { Button, Group, Switch, Text } from "@mantine/core";
import { BookOpen, Download, Percent, ReceiptText, Scale } from "lucide-react";
import { type Query, type Schemas, apiUrl, download, useSession } from "../../api";
import { PeriodPicker, usePeriod } from "../../dashboard/period";
import {
  type Column,
  DataTable,
  Page,
  PageTabs,
  formatAmount,
  formatDate,
  formatMoney,
  humanize,
  useAction,
  useUrlState,
} from "../../kit";
import { tenantName } from "../../kit/names";

type Aged = Schemas["AgedReceivableView"];

/** Ledger amounts are exact to a millionth. */
const LEDGER_DECIMALS = 6;
const AGES = [
  ["not_due", "Not due"],
  ["overdue_1_30", "1–30 days"],
  ["overdue_31_60", "31–60 days"],
  ["overdue_61_90", "61–90 days"],
  ["overdue_over_90", "Over 90 days"],
  ["uninvoiced", "On no invoice"],
  ["total", "Total"],
] as const;

function Journal({ query }: { query: Query }) {
  const url = apiUrl("/v1/journal", { query: { ...query, format: "ledger" } });
  const saving = useAction(() => download(url, "tandem.journal"));
  return (
    <DataTable
      id="journal"
      list="/v1/journal"
      label="Journal"
      query={query}
      search={false}
      live={false}
      toolbar={
        <Button
          variant="default"
          leftSection={<Download size={15} />}
          loading={saving.isPending}
          onClick={() => saving.run()}
        >
          Export for hledger
        </Button>
      }
      rowKey={(entry) => entry.id}
      columns={[
        { header: "Customer", cell: (entry) => tenantName(entry.tenant) },
        { header: "Date", cell: (entry) => formatDate(entry.time) },
        { header: "Kind", cell: (entry) => humanize(entry.kind) },
        { header: "Debit", secondary: true, cell: (entry) => entry.debit },
        { header: "Credit", secondary: true, cell: (entry) => entry.credit },
        { header: "Amount", align: "right", cell: (one) => formatMoney(one.amount, one.currency, LEDGER_DECIMALS) },
      ]}
      empty={{ icon: BookOpen, title: "No entries in this period" }}
    />
  );
}

function Balances({ query }: { query: Query }) {
  return (
    <DataTable
      id="balances"
      list="/v1/reports/balances"
      label="Closing balances"
      query={query}
      search="Customer"
      live={false}
      rowKey={(row) => row.tenant}
      columns={[
        { header: "Customer", sort: "tenant", cell: (row) => tenantName(row.tenant) },
        { header: "Reseller", secondary: true, cell: (row) => tenantName(row.reseller) },
        {
          header: "Balance at the period's end",
          sort: "balance",
          align: "right",
          cell: (row) => formatMoney(row.balance, row.currency, LEDGER_DECIMALS),
        },
      ]}
      empty={{ icon: Scale, title: "No accounts at this date" }}
    />
  );
}

function Receivables({ query }: { query: Query }) {
  const ages = AGES.map(
    ([field, header]): Column<Aged> => ({
      header,
      sort: field,
      align: "right",
      secondary: field !== "total",
      cell: (row) => (Number(row[field]) === 0 ? null : formatAmount(row[field], row.currency)),
    }),
  );
  return (
    <>
      <Text size="sm" c="dimmed">
        What customers owe at the end of the period, by the days since it was due.
      </Text>
      <DataTable
        id="receivables"
        list="/v1/reports/receivables"
        label="Aged receivables"
        query={query}
        search="Customer"
        rowKey={(row) => row.tenant}
        columns={[{ header: "Customer", sort: "tenant", cell: (row) => tenantName(row.tenant) }, ...ages]}
        empty={{ icon: ReceiptText, title: "No customer owes anything" }}
      />
    </>
  );
}

function Tax({ query }: { query: Query }) {
  return (
    <DataTable
      id="tax"
      list="/v1/reports/tax"
      label="Tax report"
      query={query}
      search={false}
      live={false}
      rowKey={(row) => [row.issuer, row.currency, row.name, row.percent, row.category, row.issuer_currency].join("/")}
      columns={[
        { header: "Issuer", cell: (row) => row.issuer },
        { header: "Name", secondary: true, cell: (row) => row.name },
        { header: "Rate", cell: (row) => (row.percent ? `${Number(row.percent)} %` : "Not known yet") },
        { header: "Category", secondary: true, cell: (row) => row.category && humanize(row.category) },
        { header: "Documents", secondary: true, align: "right", cell: (row) => row.documents },
        { header: "Net", align: "right", cell: (row) => formatAmount(row.net, row.currency) },
        { header: "Tax", align: "right", cell: (row) => formatAmount(row.tax, row.currency) },
        {
          header: "Tax in the issuer's currency",
          secondary: true,
          align: "right",
          cell: (row) => row.issuer_tax && row.issuer_currency && formatAmount(row.issuer_tax, row.issuer_currency),
        },
      ]}
      empty={{
        icon: Percent,
        title: "No invoices were issued in this period",
        description: "A month's invoices are issued on the first day of the next.",
      }}
    />
  );
}

export default function Accounting() {
  const isOperator = useSession().role === "operator";
  const [resold, setResold] = useUrlState("resold");
  const period = usePeriod();
  const own = !resold;
  const closing = { own, until: period.until.toISOString() };
  const timezone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  const query = { ...closing, since: period.since.toISOString(), timezone };
  return (
    <Page title="Accounting" description="The figures that close a period. Days are in your browser's time zone.">
      <Group gap="sm" align="flex-end">
        <PeriodPicker />
        {isOperator && (
          <Switch
            label="Include resellers' customers"
            mb={8}
            checked={!own}
            onChange={(event) => setResold(event.currentTarget.checked ? "yes" : null)}
          />
        )}
      </Group>
      <PageTabs
        tabs={[
          { value: "journal", label: "Journal", content: <Journal query={query} /> },
          { value: "balances", label: "Balances", content: <Balances query={closing} /> },
          { value: "receivables", label: "Receivables", content: <Receivables query={closing} /> },
          { value: "tax", label: "Tax", content: <Tax query={query} /> },
        ]}
      />
    </Page>
  );
}
