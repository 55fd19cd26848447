// Charts of a report by day or hour.

import { SegmentedControl } from "@mantine/core";
import { ChartColumn, Coins } from "lucide-react";
import { useState } from "react";
import { t } from "../i18n";
import { apiWord } from "../i18n/apiWords";
import { type ChartSeries, EmptyState, Section, TimeChart, formatMoney, formatNumber } from "../kit";
import { type Period, startOf, stepsOf } from "./period";
import { type SalesRow, type Totals, type TrafficRow, sum, totalsByKey, withSales } from "./traffic";

/** A grey that recedes on both light and dark cards. */
const MUTED = "#98a2b366";

interface Props {
  rows: TrafficRow[];
  period: Period;
}

/** A day or hour without calls has no row in the report, and is zero in the chart unless it is yet to come. */
function timeline({ rows, period }: Props) {
  const totals = new Map(totalsByKey(rows).map((total) => [startOf(total.key).getTime(), total]));
  const times = stepsOf(period);
  const values = (value: (total: Totals) => number | null) =>
    times.map((at) => (at > Date.now() ? null : value(totals.get(at) ?? sum([]))));
  return { times, values };
}

export function CallsChart(props: Props) {
  const { times, values } = timeline(props);
  const series: ChartSeries[] = [
    { label: t("Attempts"), kind: "bars", color: MUTED, values: values((total) => total.attempts) },
    { label: t("Answered"), kind: "bars", color: "brand", values: values((total) => total.answered) },
  ];
  const wholeNumber = (value: number) => (Number.isInteger(value) ? formatNumber(value) : "");
  return (
    <Section title={t("Calls over time")}>
      {props.rows.length === 0 ? (
        <EmptyState
          icon={ChartColumn}
          title={t("No calls in this period")}
          description={t("A call counts once it has ended.")}
        />
      ) : (
        <TimeChart
          label={t("Calls per {step}", { step: apiWord(props.period.step) })}
          times={times}
          series={series}
          format={wholeNumber}
        />
      )}
    </Section>
  );
}

/** A customer's traffic. The report's attempts are legs, so their number would differ from that of the calls. */
export function MinutesChart(props: Props) {
  const { times, values } = timeline(props);
  const title = t("Minutes");
  const series: ChartSeries[] = [{ label: title, kind: "bars", color: "brand", values: values((one) => one.minutes) }];
  return (
    <Section title={title}>
      <TimeChart label={title} times={times} series={series} format={(value) => formatNumber(value)} />
    </Section>
  );
}

/** Shows one currency at a time, at first that with the most minutes. */
export function MoneyChart({ isUsage, sales, ...props }: Props & { isUsage?: boolean; sales?: SalesRow[] }) {
  const revenueLabel = sales ? t("Revenue") : t("Call revenue");
  const [chosen, choose] = useState("");
  const minutes = (currency: string) => sum(props.rows.filter((row) => row.currency === currency)).minutes;
  const currencies = Object.keys(withSales(sum(props.rows).revenue, sales)).sort((a, b) => minutes(b) - minutes(a));
  const currency = currencies.includes(chosen) ? chosen : currencies[0];
  const title = isUsage ? t("Charges") : t("Revenue and margin");
  if (!currency) {
    return (
      <Section title={title}>
        <EmptyState
          icon={Coins}
          title={t("No charged calls in this period")}
          description={t("Internal calls are free.")}
        />
      </Section>
    );
  }
  const { times, values } = timeline(props);
  const margins = values(({ revenue, margin }) => (currency in revenue ? (margin[currency] ?? null) : 0));
  const revenues = values(({ revenue }) => revenue[currency] ?? 0).map((calls, step) => {
    const sold = sales?.filter(({ key }) => startOf(key).getTime() === times[step]);
    return calls === null ? null : calls + (withSales({}, sold)[currency] ?? 0);
  });
  const series: ChartSeries[] = [
    { label: isUsage ? t("Charges") : revenueLabel, values: revenues },
    ...(isUsage ? [] : [{ label: t("Margin"), color: "teal", values: margins }]),
  ];
  const picker = currencies.length > 1 && (
    <SegmentedControl
      aria-label={t("Currency")}
      size="xs"
      my={-4}
      data={currencies}
      value={currency}
      onChange={choose}
    />
  );
  return (
    <Section title={title} actions={picker}>
      <TimeChart
        key={currency}
        label={t("{title} in {currency} per {step}", { title, currency, step: apiWord(props.period.step) })}
        times={times}
        series={series}
        format={(amount) => formatMoney(amount, currency)}
      />
    </Section>
  );
}
