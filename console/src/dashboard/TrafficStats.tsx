import { useMay } from "../api";
import { Stat, StatGrid, TextLink, formatDuration, formatNumber, formatPercent, plural } from "../kit";
import { Amounts } from "./Amounts";
import { type TrafficRow, lacksExchangeRate, sum } from "./traffic";

function MarginHint({ rows }: { rows: TrafficRow[] }) {
  const may = useMay();
  const missing = [...new Set(rows.filter(lacksExchangeRate).map((row) => row.currency))];
  const { uncosted } = sum(rows);
  if (missing.length > 0 && may("GET /v1/exchange-rates")) {
    return <TextLink href="/exchange-rates">{missing.join(", ")}: add an exchange rate</TextLink>;
  }
  return uncosted > 0 ? `Without ${plural(uncosted, "call")} of unknown cost` : "Revenue less cost";
}

/** The totals of a report. With `isUsage`, the amounts are what a tenant was charged. */
export function TrafficStats({ rows, isUsage }: { rows: TrafficRow[]; isUsage?: boolean }) {
  const total = sum(rows);
  return (
    <StatGrid>
      <Stat label="Calls" value={formatNumber(total.attempts)} hint={`${formatNumber(total.answered)} answered`} />
      <Stat label="ASR" value={formatPercent(total.asr)} hint="Answer-seizure ratio" />
      <Stat label="Minutes" value={formatNumber(total.minutes, 0)} hint={`ACD ${formatDuration(total.acd)}`} />
      <Stat label={isUsage ? "Charges" : "Revenue"} value={<Amounts amounts={total.revenue} />} hint="For calls" />
      {!isUsage && <Stat label="Margin" value={<Amounts amounts={total.margin} />} hint={<MarginHint rows={rows} />} />}
    </StatGrid>
  );
}
