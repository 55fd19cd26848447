// The calls behind a row or a total of a queue report.

import { Text } from "@mantine/core";
import { type Schemas, useTenant } from "../api";
import { StartTime } from "../calls/display";
import { usePeriod } from "../dashboard/period";
import { t } from "../i18n";
import { type Column, DataTable, Page, StatusBadge, type Tone, tenantPath, useUrlState } from "../kit";
import { formatDate, formatDuration, formatPhone } from "../kit/format";
import { useName } from "../kit/names";
import { ALL_GROUPINGS, GROUPINGS, reportPath, rowLabel, useReport, useReportQuery } from "./report";

type Call = Schemas["QueueCallView"];

const RESULTS: Record<Call["result"], { label: string; tone: Tone }> = {
  answered: { label: t("Answered"), tone: "good" },
  abandoned: { label: t("Abandoned"), tone: "bad" },
  overflowed: { label: t("Overflowed"), tone: "warning" },
};
const OPTIONS = Object.entries(RESULTS).map(([value, { label }]) => ({ value, label }));

const outcomeOf = ({ outcome, note }: Call) =>
  (outcome || note) && (
    <>
      {outcome}
      <Text size="xs" c="dimmed" maw={260}>
        {note}
      </Text>
    </>
  );

const COLUMNS: Column<Call>[] = [
  { header: t("Time"), cell: (call) => <StartTime at={call.arrived_at} /> },
  { header: t("From"), cell: ({ caller }) => (caller ? formatPhone(caller) : t("Anonymous")) },
  { header: t("Queue"), secondary: true, cell: (call) => call.queue_name },
  {
    header: t("Result"),
    cell: ({ result }) => <StatusBadge tone={RESULTS[result].tone}>{RESULTS[result].label}</StatusBadge>,
  },
  { header: t("Agent"), cell: (call) => call.agent_name || call.agent },
  { header: t("Wait|noun"), align: "right", cell: (call) => formatDuration(call.wait_s) },
  {
    header: t("Talk time"),
    align: "right",
    cell: (call) => formatDuration(call.result === "answered" ? call.talk_s : null),
  },
  { header: t("Outcome code"), cell: outcomeOf },
  { header: t("Score"), align: "right", cell: (call) => call.score },
];

export default function QueueCalls() {
  const [tenant, { since, until }, [tab]] = [useTenant(), usePeriod(), useUrlState("tab")];
  // An empty key is a row too, such as the calls without an outcome code.
  const key = new URLSearchParams(location.search).get("key");
  const by = (key !== null && ALL_GROUPINGS.find((one) => one === tab)) || "queue";
  const query = useReportQuery(by);
  const row = useReport(by).data?.find((one) => one.key === key);
  const facts = [
    `${formatDate(since)} – ${formatDate(until.getTime() - 1)}`,
    useName("queue", query.queue),
    row && `${GROUPINGS[by]}: ${rowLabel(by, row)}`,
  ];
  return (
    <Page
      title={t("Queue calls")}
      description={facts.filter(Boolean).join(" · ")}
      breadcrumbs={[{ label: t("Queue reports"), href: reportPath(tenant) }]}
    >
      <DataTable
        list="/v1/tenants/{tenant}/queue-calls"
        label={t("Queue calls")}
        query={{ ...query, key }}
        filters={[{ field: "result", label: t("Result"), isParameter: true, options: OPTIONS }]}
        live={false}
        columns={COLUMNS}
        rowKey={({ id }) => id}
        rowHref={({ interaction }) => tenantPath(tenant, "history", interaction)}
        empty={{ title: t("No calls found") }}
      />
    </Page>
  );
}
