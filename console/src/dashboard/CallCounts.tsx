// A tenant's calls by dialled number or by extension, counted as the call history counts them.

import { ChartColumn } from "lucide-react";
import type { Schemas } from "../api";
import { t, uncapitalize } from "../i18n";
import { type Column, DataTable, formatDuration, formatNumber, formatPhone, humanize } from "../kit";
import { useExtensionLabel } from "../pbx/useExtensionLabel";
import type { Period } from "./period";

export const COUNTED = [
  { value: "number", label: t("Dialled number") },
  { value: "extension", label: t("Extension") },
] as const;

const count = (
  header: string,
  field: "calls" | "answered" | "missed" | "voicemail" | "failed",
): Column<Schemas["CallOutcomesView"]> => ({
  header,
  sort: field,
  align: "right",
  cell: (row) => formatNumber(row[field]),
});

export function CallCounts({ by, period }: { by: (typeof COUNTED)[number]; period: Period }) {
  const extensionLabel = useExtensionLabel();
  const isByNumber = by.value === "number";
  return (
    <DataTable
      list="/v1/tenants/{tenant}/reports/outcomes"
      query={{ by: by.value, since: period.since.toISOString(), until: period.until.toISOString() }}
      label={t("Usage by {label}", { label: uncapitalize(by.label) })}
      search={false}
      defaultSort="-calls"
      live={false}
      rowKey={({ key, direction }) => `${key}/${direction}`}
      columns={[
        { header: by.label, sort: "key", cell: ({ key }) => (isByNumber ? formatPhone(key) : extensionLabel(key)) },
        !isByNumber && { header: t("Direction"), sort: "direction", cell: ({ direction }) => humanize(direction) },
        count(t("Calls"), "calls"),
        count(t("Answered"), "answered"),
        count(t("Missed"), "missed"),
        count(t("Voicemail"), "voicemail"),
        count(t("Failed"), "failed"),
        { header: t("Talk time"), sort: "talk_s", align: "right", cell: ({ talk_s }) => formatDuration(talk_s) },
      ]}
      empty={{ icon: ChartColumn, title: t("No calls in this period"), description: t("Choose a longer period.") }}
    />
  );
}
