import { t } from "../i18n";
import { type Column, Section, SimpleTable, formatDuration, humanize } from "../kit";
import { type Row, rowLabel, useReport } from "./report";

export function Pauses() {
  const rows = useReport("agent").data?.filter(({ pauses }) => Object.keys(pauses).length > 0) ?? [];
  if (rows.length === 0) return null;
  const reasons = [...new Set(rows.flatMap(({ pauses }) => Object.keys(pauses)))].sort();
  const column = (reason: string): Column<Row> => ({
    header: reason ? humanize(reason) : t("Without a reason"),
    align: "right",
    cell: ({ pauses }) => formatDuration(pauses[reason]),
  });
  return (
    <Section title={t("Pause time by reason")}>
      <SimpleTable
        label={t("Pause time by reason")}
        rows={rows}
        rowKey={({ key }) => key}
        columns={[{ header: t("Agent"), cell: (row) => rowLabel("agent", row) }, ...reasons.map(column)]}
      />
    </Section>
  );
}
