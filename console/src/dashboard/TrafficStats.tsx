import { type RowOf, useMay } from "../api";
import { t } from "../i18n";
import { Stat, StatGrid, TextLink, formatDuration, formatNumber, formatPercent } from "../kit";
import { Amounts } from "./Amounts";
import { type SalesRow, type TrafficRow, lacksExchangeRate, sum, withSales } from "./traffic";

function MarginHint({ rows }: { rows: TrafficRow[] }) {
  const may = useMay();
  const missing = [...new Set(rows.filter(lacksExchangeRate).map((row) => row.currency))];
  const { uncosted } = sum(rows);
  if (missing.length > 0 && may("GET /v1/exchange-rates")) {
    return (
      <TextLink href="/exchange-rates">
        {t("{missing}: add an exchange rate", { missing: missing.join(", ") })}
      </TextLink>
    );
  }
  return uncosted > 0
    ? t("Without {count, plural, one {# call} other {# calls}} of unknown cost", { count: uncosted })
    : t("Call revenue less cost");
}

const answeredHint = (count?: number): string | undefined =>
  count === undefined ? undefined : t("{answered} answered", { answered: formatNumber(count) });

interface Props {
  rows: TrafficRow[];
  /** Without them, the revenue is only that of calls. */
  sales?: SalesRow[];
  isUsage?: boolean;
  /** The calls as the call history counts them. They are missing while they load, and for too long a period. */
  outcomes?: RowOf<"/v1/tenants/{tenant}/reports/outcomes">[];
}

/** The totals of a report. With `isUsage`, the amounts are what a tenant was charged. */
export function TrafficStats({ rows, sales, isUsage, outcomes }: Props) {
  const total = sum(rows);
  const counted = (field: "calls" | "answered") => outcomes?.reduce((count, row) => count + row[field], 0);
  const revenueLabel = sales ? t("Revenue") : t("Call revenue");
  return (
    <StatGrid>
      {isUsage && (
        <Stat label={t("Calls")} value={formatNumber(counted("calls"))} hint={answeredHint(counted("answered"))} />
      )}
      <Stat
        label={t("Attempts")}
        value={formatNumber(total.attempts)}
        hint={isUsage ? t("One for each phone or carrier that a call rings") : answeredHint(total.answered)}
      />
      {!isUsage && <Stat label="ASR" value={formatPercent(total.asr)} hint={t("Answer-seizure ratio")} />}
      <Stat
        label={t("Minutes")}
        value={formatNumber(total.minutes, 0)}
        hint={`${isUsage ? t("Average talk time") : "ACD"} ${formatDuration(total.acd)}`}
      />
      <Stat
        label={isUsage ? t("Charges") : revenueLabel}
        value={<Amounts amounts={withSales(total.revenue, sales)} />}
        hint={sales ? t("For calls, fees and sales") : t("For calls")}
      />
      {!isUsage && (
        <Stat label={t("Margin")} value={<Amounts amounts={total.margin} />} hint={<MarginHint rows={rows} />} />
      )}
    </StatGrid>
  );
}
