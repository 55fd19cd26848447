// Reads traffic reports and adds up their rows. A key has one row for each currency, and currencies are never mixed.

import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { type Schemas, apiUrl, fetchAll, useAllows } from "../api";
import { NO_VALUE } from "../kit";
import type { Period } from "./period";

export type TrafficRow = Schemas["TrafficView"];
export type SalesRow = Schemas["SalesView"];
export type Dimension = "trunk" | "tenant" | "day" | "hour" | "destination" | "account_code";

/** Amounts by currency. `null` stands for an amount that is unknown. */
export type Money = Record<string, number | null>;

export interface Scope {
  /** Reads this tenant's own usage report. */
  tenant?: string;
  /** Narrows the provider's report to one customer. */
  customer?: string;
  trunk?: string;
  direction?: string;
}

const RELOAD_MS = 60_000;

export function trafficUrl(by: Dimension, { since, until }: Period, scope: Scope = {}): string {
  const { tenant, customer, trunk, direction } = scope;
  const timezone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  const only = { tenant: customer || undefined, trunk: trunk || undefined, direction: direction || undefined };
  const query = { by, since: since.toISOString(), until: until.toISOString(), timezone, ...only };
  return apiUrl(tenant ? "/v1/tenants/{tenant}/reports/traffic" : "/v1/reports/traffic", { path: { tenant }, query });
}

export function useTraffic(by: Dimension, period: Period, scope?: Scope) {
  const url = trafficUrl(by, period, scope);
  return useQuery({
    queryKey: [url, "all"],
    queryFn: () => fetchAll<TrafficRow>(url),
    // For these conditions, the server reads every CDR of the period.
    refetchInterval: scope?.trunk || scope?.direction ? false : RELOAD_MS,
    placeholderData: keepPreviousData,
  });
}

/** The revenue other than that of calls. */
export function useSales({ since, until, step }: Period) {
  const timezone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  const query = { since: since.toISOString(), until: until.toISOString(), timezone, hourly: step === "hour" };
  const url = apiUrl("/v1/reports/sales", { query });
  return useQuery({
    queryKey: [url, "all"],
    queryFn: () => fetchAll<SalesRow>(url),
    enabled: useAllows("GET /v1/reports/sales"),
    refetchInterval: RELOAD_MS,
    placeholderData: keepPreviousData,
  });
}

/** Adds recurring fees, one-off sales and SMS to the revenue of calls. */
export function withSales(calls: Money, sales: SalesRow[] = []): Money {
  const totals = { ...calls };
  for (const { currency, recurring, one_off, sms } of sales) {
    totals[currency] = (totals[currency] ?? 0) + Number(recurring) + Number(one_off) + Number(sms);
  }
  return totals;
}

export const formatPdd = (ms?: number | null) => (typeof ms === "number" ? `${(ms / 1000).toFixed(2)} s` : NO_VALUE);

function byCurrency(amounts: [currency: string, amount: string | null | undefined][]): Money {
  const totals: Money = {};
  for (const [currency, amount] of amounts) if (amount) totals[currency] = (totals[currency] ?? 0) + Number(amount);
  return totals;
}

/** Whether the row has a carrier cost that cannot be converted to its currency. */
export const lacksExchangeRate = (row: TrafficRow) => !row.margin && Object.keys(row.carrier_costs).length > 0;

export function sum(rows: TrafficRow[]) {
  const add = (value: (row: TrafficRow) => number) => rows.reduce((total, row) => total + value(row), 0);
  const ratio = (total: number, count: number) => (count > 0 ? total / count : null);
  const [attempts, answered] = [add((row) => row.attempts), add((row) => row.answered)];
  const hasMoney = (row: TrafficRow) => Number(row.revenue) !== 0 || Object.values(row.carrier_costs).some(Number);
  const charged = rows.filter(hasMoney);
  const margin = byCurrency(charged.map((row) => [row.currency, row.margin]));
  for (const row of charged.filter(lacksExchangeRate)) margin[row.currency] = null;
  return {
    attempts,
    answered,
    minutes: add((row) => row.minutes),
    uncosted: add((row) => row.uncosted),
    asr: ratio(100 * answered, attempts),
    acd: ratio(
      add((row) => (row.acd_s ?? 0) * row.answered),
      answered,
    ),
    pdd: ratio(
      add((row) => (row.pdd_ms ?? 0) * row.attempts),
      add((row) => (row.pdd_ms ? row.attempts : 0)),
    ),
    revenue: byCurrency(charged.map((row) => [row.currency, row.revenue])),
    cost: byCurrency(charged.flatMap((row) => Object.entries(row.carrier_costs))),
    margin,
  };
}

export type Totals = ReturnType<typeof sum>;

/** One total for each key, with the most minutes first. */
export function totalsByKey(rows: TrafficRow[]): (Totals & { key: string })[] {
  const groups = new Map<string, TrafficRow[]>();
  for (const row of rows) groups.set(row.key, [...(groups.get(row.key) ?? []), row]);
  return [...groups].map(([key, group]) => ({ key, ...sum(group) })).sort((a, b) => b.minutes - a.minutes);
}
