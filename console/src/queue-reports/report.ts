// The filters of a report and of its list of calls. The URL keeps the period, the queue and the grouping.

import { type Schemas, useAll, useTenant } from "../api";
import { startOf, usePeriod } from "../dashboard/period";
import { t } from "../i18n";
import { formatDate, formatPhone, tenantPath, useUrlState } from "../kit";

export const REPORT = "/v1/tenants/{tenant}/reports/queues";

export type Row = Schemas["QueueReportRow"];

export const GROUPINGS = {
  queue: t("Queue"),
  agent: t("Agent"),
  hour: t("Hour"),
  number: t("Dialled number"),
  outcome: t("Outcome code"),
  day: t("Day"),
};
export type Grouping = keyof typeof GROUPINGS;
export const ALL_GROUPINGS = Object.keys(GROUPINGS) as Grouping[];

export function rowLabel(by: Grouping, { key, name }: Pick<Row, "key" | "name">): string {
  if (!key) return by === "outcome" ? t("None") : t("Unknown");
  if (by === "hour") return `${key}:00–${key}:59`;
  if (by === "day") return formatDate(startOf(key));
  if (by === "agent" && name !== key) return `${name} (${key})`;
  return by === "number" ? formatPhone(key) : name;
}

export function useReportQuery(by: Grouping | "total") {
  const [{ since, until }, [queue]] = [usePeriod(), useUrlState("queue")];
  const timezone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  return { by, since: since.toISOString(), until: until.toISOString(), timezone, queue: queue || undefined };
}

export const useReport = (by: Grouping | "total") =>
  useAll(REPORT, { path: { tenant: useTenant() }, query: useReportQuery(by), live: false });

function selection(further: Record<string, string> = {}): URLSearchParams {
  const isKept = ([name]: [string, string]) => ["period", "first", "last", "queue", "tab"].includes(name);
  return new URLSearchParams([...[...new URLSearchParams(location.search)].filter(isKept), ...Object.entries(further)]);
}

export const reportPath = (tenant: string) => `${tenantPath(tenant, "queue-reports")}?${selection()}`;

/** Without a `key`, the list has the calls of all rows. */
export const callsPath = (tenant: string, only: { key?: string; result?: Schemas["WaitResult"] }) =>
  `${tenantPath(tenant, "queue-reports", "calls")}?${selection(only)}`;
