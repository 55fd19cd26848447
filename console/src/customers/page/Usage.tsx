// A customer's calls and charges for each of the last 30 days.

import { SegmentedControl } from "@mantine/core";
import { ChartColumn } from "lucide-react";
import { useState } from "react";
import { type RowOf, useAll } from "../../api";
import { t } from "../../i18n";
import { EmptyState, Loaded, Section, TimeChart, formatAmount, formatNumber, useNow } from "../../kit";
import type { Customer } from "../account";

type Row = RowOf<"/v1/tenants/{tenant}/reports/traffic">;

const DAYS = 30;
const DAY_MS = 86_400_000;

/** The dates of the last days in a time zone, as YYYY-MM-DD. */
function lastDays(now: number, timeZone = "UTC"): string[] {
  const today = Date.parse(new Date(now).toLocaleDateString("sv", { timeZone }));
  return Array.from({ length: DAYS }, (_, day) =>
    new Date(today - (DAYS - 1 - day) * DAY_MS).toISOString().slice(0, 10),
  );
}

export function Usage({ customer: { name = "", timezone, currency, account } }: { customer: Customer }) {
  const days = lastDays(useNow(60_000), timezone);
  // The report starts a day early, so that it covers the first day in every time zone.
  const since = new Date(Date.parse(days[0] ?? "") - DAY_MS).toISOString();
  const query = { by: "day", since, timezone } as const;
  const report = useAll("/v1/tenants/{tenant}/reports/traffic", { path: { tenant: name }, query, live: false });
  const [shown, show] = useState(t("Minutes"));
  const measures: Record<string, (row: Row) => number> = {
    [t("Minutes")]: (row) => Number(row.minutes),
    [t("Answered calls")]: (row) => row.answered,
    ...(account && { [t("Charges")]: (row: Row) => (row.currency === currency ? Number(row.revenue ?? 0) : 0) }),
  };
  const format = (value: number) => (shown === t("Charges") ? formatAmount(value, currency) : formatNumber(value));
  const sumOf = (day: string) =>
    (report.data ?? []).reduce((sum, row) => sum + (row.key === day ? (measures[shown]?.(row) ?? 0) : 0), 0);
  const values = days.map(sumOf);
  const hasCalls = report.data?.some((row) => row.answered > 0);
  return (
    <Section
      title={t("Usage")}
      description={
        hasCalls &&
        t("{shown} in the last {days} days: {values}", {
          shown,
          days: DAYS,
          values: format(values.reduce((a, b) => a + b)),
        })
      }
      actions={hasCalls && <SegmentedControl size="xs" data={Object.keys(measures)} value={shown} onChange={show} />}
    >
      <Loaded query={report}>
        {() =>
          hasCalls ? (
            <TimeChart
              label={t("{shown} per day", { shown })}
              times={days.map((day) => Date.parse(`${day}T00:00`))}
              series={[{ label: shown, values, kind: "bars" }]}
              format={format}
              height={200}
            />
          ) : (
            <EmptyState icon={ChartColumn} title={t("No answered calls in the last {days} days", { days: DAYS })} />
          )
        }
      </Loaded>
    </Section>
  );
}
