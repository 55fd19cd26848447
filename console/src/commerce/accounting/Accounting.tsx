import { Button, Group, Switch, Text } from "@mantine/core";
import { BookOpen, Download, Lock, ReceiptText, Scale } from "lucide-react";
import { useState } from "react";
import { type Query, type Schemas, apiUrl, download, useSession } from "../../api";
import { PeriodPicker, dateText, usePeriod } from "../../dashboard/period";
import { t } from "../../i18n";
import {
  type Column,
  DataTable,
  Page,
  PageTabs,
  formatAmount,
  formatDate,
  formatMoney,
  humanize,
  setUrlParams,
  useAction,
  useUrlState,
} from "../../kit";
import { tenantName } from "../../kit/names";
import { May } from "../../kit/rights";
import { Detail } from "../../shop/Detail";
import { CloseDialog, ClosedPeriods } from "./ClosedPeriods";
import { TaxReport } from "./TaxReport";

type Aged = Schemas["AgedReceivableView"];

/** Ledger amounts are exact to a millionth. */
const LEDGER_DECIMALS = 6;
const AGES = [
  ["not_due", t("Not due")],
  ["overdue_1_30", t("1–30 days")],
  ["overdue_31_60", t("31–60 days")],
  ["overdue_61_90", t("61–90 days")],
  ["overdue_over_90", t("Over 90 days")],
  ["uninvoiced", t("On no invoice")],
  ["total", t("Total")],
] as const;

const KINDS: Record<string, string> = {
  deferred: t("Fees in advance"),
  bank: t("Bank account"),
  bank_opening: t("Opening balance"),
  bank_balance: t("Stated balance"),
  bank_line: t("Statement line"),
  bank_assignment: t("Assignment of a line"),
  gateway_fee: t("Gateway fee"),
};

/** A row of a bank account has no customer, so its reason says what it is. */
const kindOf = ({ kind, tenant, reason }: Schemas["JournalEntryView"]) => (
  <>
    {KINDS[kind] ?? humanize(kind)}
    <Detail>{!tenant && reason}</Detail>
  </>
);

function Journal({ period }: { period: Query }) {
  const [summary, setSummary] = useUrlState("summary");
  const query = { ...period, summary: Boolean(summary) };
  const url = apiUrl("/v1/journal", { query: { ...query, format: "ledger" } });
  const saving = useAction(() => download(url, "tandem.journal"));
  return (
    <DataTable
      id="journal"
      list="/v1/journal"
      label={t("Journal")}
      query={query}
      search={false}
      live={false}
      toolbar={
        <>
          <Button
            variant="default"
            leftSection={<Download size={15} />}
            loading={saving.isPending}
            onClick={() => saving.run()}
          >
            {t("Export for hledger")}
          </Button>
          <Switch
            label={t("Summary by document and payment")}
            m={8}
            checked={query.summary}
            onChange={(event) => setSummary(event.currentTarget.checked ? "yes" : null)}
          />
        </>
      }
      rowKey={({ id, debit, credit }) => `${id}/${debit}/${credit}`}
      columns={[
        { header: t("Customer"), cell: (entry) => tenantName(entry.tenant) },
        { header: t("Date"), cell: (entry) => <span className="no-wrap">{formatDate(entry.date, "UTC")}</span> },
        { header: t("Kind"), cell: kindOf },
        query.summary && { header: t("Document"), cell: (entry) => entry.invoice },
        { header: t("Debit"), secondary: true, cell: (entry) => entry.debit },
        { header: t("Credit|side"), secondary: true, cell: (entry) => entry.credit },
        { header: t("Amount"), align: "right", cell: (one) => formatMoney(one.amount, one.currency, LEDGER_DECIMALS) },
      ]}
      empty={{ icon: BookOpen, title: t("No entries in this period") }}
    />
  );
}

function Balances({ query }: { query: Query }) {
  return (
    <DataTable
      id="balances"
      list="/v1/reports/balances"
      label={t("Closing balances")}
      query={query}
      search={t("Customer")}
      live={false}
      rowKey={(row) => row.tenant}
      columns={[
        { header: t("Customer"), sort: "tenant", cell: (row) => tenantName(row.tenant) },
        { header: t("Reseller"), secondary: true, cell: (row) => tenantName(row.reseller) },
        {
          header: t("Balance at the period's end"),
          sort: "balance",
          align: "right",
          cell: (row) => formatMoney(row.balance, row.currency, LEDGER_DECIMALS),
        },
      ]}
      empty={{ icon: Scale, title: t("No accounts at this date") }}
    />
  );
}

function Receivables({ query }: { query: Query }) {
  const ages = AGES.map(([field, header]): Column<Aged> => ({
    header,
    sort: field,
    align: "right",
    secondary: field !== "total",
    cell: (row) => (Number(row[field]) === 0 ? null : formatAmount(row[field], row.currency)),
  }));
  return (
    <>
      <Text size="sm" c="dimmed">
        {t("What customers owe at the end of the period, by the days since it was due.")}
      </Text>
      <DataTable
        id="receivables"
        list="/v1/reports/receivables"
        label={t("Aged receivables")}
        query={query}
        search={t("Customer")}
        rowKey={(row) => row.tenant}
        columns={[{ header: t("Customer"), sort: "tenant", cell: (row) => tenantName(row.tenant) }, ...ages]}
        empty={{ icon: ReceiptText, title: t("No customer owes anything") }}
      />
    </>
  );
}

export default function Accounting() {
  const isOperator = useSession().role === "operator";
  const [resold, setResold] = useUrlState("resold");
  const period = usePeriod();
  const own = !resold;
  const [isClosing, setClosing] = useState(false);
  // Plain dates select by the accounting date. A time or a `timezone` would cut the period elsewhere.
  const closing = { own, until: dateText(period.until) };
  const query = { ...closing, since: dateText(period.since) };
  const showClosed = () => {
    setClosing(false);
    setUrlParams({ tab: "closed" });
  };
  return (
    <Page
      title={t("Accounting")}
      description={t(
        "Documents and payments count on their date in the issuer's time zone, and charges in the customer's.",
      )}
      actions={
        <May to="POST /v1/closed-periods">
          <Button variant="default" leftSection={<Lock size={16} />} onClick={() => setClosing(true)}>
            {t("Close a period")}
          </Button>
        </May>
      }
    >
      <Group gap="sm" align="flex-end">
        <PeriodPicker />
        {isOperator && (
          <Switch
            label={t("Include resellers' customers")}
            mb={8}
            checked={!own}
            onChange={(event) => setResold(event.currentTarget.checked ? "yes" : null)}
          />
        )}
      </Group>
      <PageTabs
        tabs={[
          { value: "journal", label: t("Journal"), content: <Journal period={query} /> },
          { value: "balances", label: t("Balances"), content: <Balances query={closing} /> },
          { value: "receivables", label: t("Receivables"), content: <Receivables query={closing} /> },
          { value: "tax", label: t("Tax"), content: <TaxReport query={query} /> },
          { value: "closed", label: t("Closed periods"), content: <ClosedPeriods /> },
        ]}
      />
      {isClosing && <CloseDialog onClosed={showClosed} onCancel={() => setClosing(false)} />}
    </Page>
  );
}
