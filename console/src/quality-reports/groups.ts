// The groupings of the quality report, and the way from one of its rows to the calls.

import type { Schemas } from "../api";
import { scopedPath } from "../calls/scope";
import { t } from "../i18n";
import { NO_VALUE } from "../kit";

export type Row = Schemas["QualityRowView"];

export const GROUPINGS = { model: t("Phone model"), firmware: t("Firmware"), site: t("Site"), carrier: t("Carrier") };
export type Grouping = keyof typeof GROUPINGS;

export const POOR_MOS = 3.6;

export const formatScore = (mos?: number | null) => mos?.toFixed(2) ?? NO_VALUE;
export const formatMs = (ms?: number | null) => (typeof ms === "number" ? `${Number(ms.toFixed(1))} ms` : NO_VALUE);

/** The server names a missing model or firmware "unknown", and the sum of too many groups "". */
export const nameOf = (key: string) => ({ "": t("All others"), unknown: t("Unknown") })[key] ?? key;

/** The current URL's period, which the list of calls shares with the report. */
export function periodParameters(): URLSearchParams {
  const all = [...new URLSearchParams(location.search)];
  return new URLSearchParams(all.filter(([name]) => ["period", "first", "last"].includes(name)));
}

/** The list of a row's calls. It starts with the calls that need attention, if there are any. */
export function callsPath(by: Grouping, row: Row, tenant: string | undefined): string {
  const query = periodParameters();
  query.set(by === "site" || by === "carrier" ? by : "model", row.key);
  if (row.firmware) query.set("firmware", row.firmware);
  if (row.tenant && !tenant) query.set("customer", row.tenant);
  if (row.poor_calls + row.fault_calls > 0) query.set("audio", row.poor_calls > 0 ? "poor" : "fault");
  return `${scopedPath(tenant, "phone-quality", "calls")}?${query.toString()}`;
}
