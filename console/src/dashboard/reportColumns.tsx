import type { ReactNode } from "react";
import { destinationOf } from "../carriers/destination";
import { t } from "../i18n";
import { type Column, formatBytes, formatDate, formatDateTime, formatDuration } from "../kit";
import { formatAmount, formatNumber, formatPercent } from "../kit";
import { tenantName } from "../kit/names";
import { Amounts } from "./Amounts";
import { startOf } from "./period";
import { type Dimension, type TrafficRow, formatPdd, sum } from "./traffic";

export const DIMENSIONS: Record<Dimension, { label: string; name: (key: string) => ReactNode }> = {
  day: { label: t("Day"), name: (key) => formatDate(startOf(key)) },
  hour: { label: t("Hour"), name: (key) => formatDateTime(startOf(key)) },
  tenant: { label: t("Customer"), name: tenantName },
  trunk: { label: t("Trunk"), name: (key) => key || t("No trunk") },
  destination: { label: t("Destination"), name: (key) => (key ? `${destinationOf(key) ?? ""} ${key}` : t("Other")) },
  account_code: { label: t("Account code"), name: (key) => key || t("None") },
};

const figure = (header: string, sort: string, cell: Column<TrafficRow>["cell"], secondary = false) =>
  ({ header, sort, cell, secondary, align: "right" }) satisfies Column<TrafficRow>;

/** With `isUsage`, the columns are those of a tenant's own report, which has no cost or margin. */
export const reportColumns = (by: Dimension, isUsage: boolean): (Column<TrafficRow> | false)[] => [
  { header: DIMENSIONS[by].label, sort: "key", cell: ({ key }) => DIMENSIONS[by].name(key) },
  figure(t("Attempts"), "attempts", (row) => formatNumber(row.attempts)),
  figure(isUsage ? t("Attempts answered") : "ASR", "asr_percent", (row) => formatPercent(row.asr_percent)),
  figure(isUsage ? t("Average talk time") : "ACD", "acd_s", (row) => formatDuration(row.acd_s), true),
  !isUsage && figure("PDD", "pdd_ms", (row) => formatPdd(row.pdd_ms), true),
  figure(t("Minutes"), "minutes", (row) => formatNumber(row.minutes, 0)),
  !isUsage && figure(t("Media"), "media_bytes", (row) => formatBytes(row.media_bytes), true),
  figure(isUsage ? t("Charges") : t("Call revenue"), "revenue", (row) => formatAmount(row.revenue, row.currency)),
  !isUsage && figure(t("Cost"), "carrier_cost", (row) => <Amounts amounts={sum([row]).cost} />, true),
  !isUsage && figure(t("Margin"), "margin", (row) => formatAmount(row.margin, row.currency)),
];
