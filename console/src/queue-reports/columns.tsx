import { t } from "../i18n";
import { type Column, formatDuration, formatNumber, formatPercent } from "../kit";
import { GROUPINGS, type Grouping, type Row, rowLabel } from "./report";

const STATISTICS = {
  offered: [t("Offered"), formatNumber],
  answered: [t("Answered"), formatNumber],
  abandoned: [t("Abandoned"), formatNumber],
  overflowed: [t("Overflowed"), formatNumber],
  missed: [t("Missed"), formatNumber],
  service_level_percent: [t("Service level"), formatPercent],
  answer_speed_s: [t("Average wait"), formatDuration],
  talk_s: [t("Talk time"), formatDuration],
  handle_s: [t("Handle time"), formatDuration],
  available_s: [t("Available time"), formatDuration],
  pause_s: [t("Pause time"), formatDuration],
  occupancy_percent: [t("Occupancy"), formatPercent],
  score: [t("Score"), formatNumber],
} as const;

function fieldsOf(by: Grouping): (keyof typeof STATISTICS)[] {
  if (by === "agent") return ["answered", "missed", "talk_s", "available_s", "pause_s", "occupancy_percent"];
  if (by === "outcome") return ["answered", "answer_speed_s", "talk_s"];
  return ["offered", "answered", "abandoned", "overflowed", "service_level_percent", "answer_speed_s"];
}

export const columnsOf = (by: Grouping): Column<Row>[] => [
  { header: GROUPINGS[by], sort: "name", cell: (row) => <span className="no-wrap">{rowLabel(by, row)}</span> },
  ...[...fieldsOf(by), "handle_s" as const, "score" as const].map((field): Column<Row> => {
    const [header, format] = STATISTICS[field];
    return { header, sort: field, align: "right", cell: (row) => format(row[field]) };
  }),
];
