import { Alert, Button, Text } from "@mantine/core";
import { CircleCheck, Download } from "lucide-react";
import { Section, SimpleTable, Stat, StatGrid, useAction } from "../../kit";
import { formatDateTime, formatMoney, formatNumber, formatPhone } from "../../kit";
import { FIELDS, inWords } from "./BillForm";
import { type Bill, type Comparison, type Difference, type Sums, saveDifferences } from "./comparison";

const KINDS: Record<string, string> = {
  only_carrier: "Only at the carrier",
  only_tandem: "Only in Tandem",
  seconds: "Other seconds",
  price: "Other price",
};

/** The decimals that Tandem keeps of a price. */
const EXACT = 6;

function Destinations({ result: { destinations, currency } }: { result: Comparison }) {
  const count = (header: string, value: (sums: Sums) => number, secondary = false) => ({
    header,
    secondary,
    align: "right" as const,
    cell: (sums: Sums) => formatNumber(value(sums)),
  });
  return (
    <Section title="By destination">
      <SimpleTable<Sums>
        label="Destinations"
        rows={destinations}
        rowKey={(sums) => sums.destination}
        columns={[
          { header: "Destination", cell: (sums) => sums.destination || "Short codes" },
          count("Carrier's calls", (sums) => sums.carrier_calls),
          count("Tandem's calls", (sums) => sums.tandem_calls),
          count("Carrier's seconds", (sums) => sums.carrier_s, true),
          count("Tandem's seconds", (sums) => sums.tandem_s, true),
          { header: "Billed", align: "right", cell: (sums) => formatMoney(sums.carrier_price, currency) },
          { header: "Expected", align: "right", cell: (sums) => formatMoney(sums.tandem_cost, currency) },
          { header: "Difference", align: "right", cell: (sums) => formatMoney(sums.difference, currency) },
        ]}
      />
    </Section>
  );
}

function Differences({ bill, result }: { bill: Bill; result: Comparison }) {
  const { differences, difference_count: count, currency } = result;
  const saving = useAction(() => saveDifferences(bill, result));
  const money = (amount?: string | null) => formatMoney(amount, currency, EXACT);
  const save = count > 0 && (
    <Button
      size="xs"
      variant="default"
      leftSection={<Download size={14} />}
      loading={saving.isPending}
      onClick={() => saving.run()}
    >
      Download CSV
    </Button>
  );
  const description =
    count > differences.length ? `The largest ${differences.length} of ${formatNumber(count)}.` : undefined;
  return (
    <Section title="Calls that differ" description={description} actions={save}>
      <SimpleTable<Difference>
        label="Differences"
        rows={differences}
        rowKey={(one) => `${one.line}/${one.cdr}`}
        rowHref={(one) => (one.cdr ? `/calls/${one.cdr.split("-")[0]}` : undefined)}
        columns={[
          { header: "Time", cell: (one) => formatDateTime(one.time) },
          { header: "To", cell: (one) => formatPhone(one.to) },
          { header: "Finding", cell: (one) => KINDS[one.kind] ?? one.kind },
          { header: "Line", secondary: true, align: "right", cell: (one) => one.line },
          { header: "Carrier's seconds", secondary: true, align: "right", cell: (one) => formatNumber(one.carrier_s) },
          { header: "Tandem's seconds", secondary: true, align: "right", cell: (one) => formatNumber(one.tandem_s) },
          { header: "Billed", secondary: true, align: "right", cell: (one) => money(one.carrier_price) },
          { header: "Expected", secondary: true, align: "right", cell: (one) => money(one.tandem_cost) },
          { header: "Difference", align: "right", cell: (one) => money(one.difference) },
        ]}
        empty={{ icon: CircleCheck, title: "No call differs", description: "The file agrees with Tandem's CDRs." }}
      />
    </Section>
  );
}

export function Results({ bill, result }: { bill: Bill; result: Comparison }) {
  const { total, currency, columns, note_messages: notes = [] } = result;
  const read = columns.flatMap(({ number, header, field }) =>
    field ? [`${FIELDS[field] ?? field}: ${header || `column ${number}`}`] : [],
  );
  const uncosted = total.uncosted > 0 ? `Without ${formatNumber(total.uncosted)} calls that have no cost` : undefined;
  return (
    <>
      <Text size="sm" c="dimmed">
        {formatDateTime(result.since)} to {formatDateTime(result.until)}. {read.join(". ")}.
      </Text>
      {notes.map((note) => (
        <Alert key={note.text} color="yellow">
          {inWords(note)}
        </Alert>
      ))}
      <StatGrid>
        <Stat label="Billed above the rates" value={formatMoney(total.difference, currency)} hint={uncosted} />
        <Stat label="Only at the carrier" value={formatNumber(total.only_carrier)} />
        <Stat label="Only in Tandem" value={formatNumber(total.only_tandem)} />
        <Stat label="Other seconds" value={formatNumber(total.seconds_differ)} />
        <Stat label="Other price" value={formatNumber(total.price_differs)} />
      </StatGrid>
      <Destinations result={result} />
      <Differences bill={bill} result={result} />
    </>
  );
}
