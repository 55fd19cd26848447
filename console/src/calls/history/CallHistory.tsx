// One row for each call of a tenant, or of the user's own extension.

import { Alert, Button, Group } from "@mantine/core";
import { History, SearchX, X } from "lucide-react";
import { useGet, useSession, useTenant } from "../../api";
import { ContactLink } from "../../crm/contact/ContactLink";
import { t } from "../../i18n";
import { type Column, DataTable, Page, Picker, type TableFilter, setUrlParams, useUrlState } from "../../kit";
import { formatDuration, formatMoney, formatPhone, humanize, tenantPath } from "../../kit";
import { BlockButton } from "../../pbx/blocklist/BlockButton";
import { Callee, Party, StartTime } from "../display";
import { PeriodFilter, useRecordQuery } from "../records/RecordFilters";
import { CallBackButton } from "./CallBackButton";
import { CallSummary } from "./CallSummary";
import { type Interaction, Result } from "./display";

const options = (...values: string[]) => values.map((value) => ({ value, label: humanize(value) }));

const FILTERS: TableFilter[] = [
  { field: "direction", label: t("Direction"), isParameter: true, options: options("inbound", "outbound", "internal") },
  {
    field: "outcome",
    label: t("Outcome"),
    isParameter: true,
    options: [
      ...options("answered", "missed", "voicemail", "failed"),
      { value: "missed,voicemail", label: t("Missed or voicemail") },
    ],
  },
  {
    field: "called_back",
    label: t("Callback"),
    isParameter: true,
    options: [
      { value: "false", label: t("Not called back") },
      { value: "true", label: t("Called back") },
    ],
  },
];

const COLUMNS: Column<Interaction>[] = [
  { header: t("Time"), cell: (call) => <StartTime at={call.started_at} /> },
  {
    header: t("From"),
    cell: (call) => (
      <ContactLink number={call.direction === "inbound" ? call.from : undefined}>
        <Party number={call.from} name={call.from_name} />
      </ContactLink>
    ),
  },
  {
    header: t("Dialled"),
    cell: (call) =>
      call.dialled && (
        <ContactLink number={call.direction === "outbound" ? call.dialled : undefined}>
          <Callee number={call.dialled} name={call.dialled_name} />
        </ContactLink>
      ),
  },
  { header: t("Direction"), secondary: true, cell: (call) => humanize(call.direction) },
  { header: t("Outcome"), cell: (call) => <Result call={call} /> },
  {
    header: t("Talk time"),
    align: "right",
    secondary: true,
    cell: (call) => (call.talk_s ? formatDuration(call.talk_s) : undefined),
  },
  { header: t("Cost"), align: "right", secondary: true, cell: (call) => formatMoney(call.cost, call.currency) },
  {
    header: "",
    cell: (call) => (
      <Group gap={6} justify="flex-end">
        <CallBackButton call={call} size="compact-xs" />
        <BlockButton call={call} size="compact-xs" />
      </Group>
    ),
  },
];

const CSV_FIELDS = [
  ...["started_at", "direction", "from", "from_name", "dialled", "outcome", "answered_by", "answered_by_name"],
  ...["talk_s", "cost", "currency", "called_back", "callback.by", "id", "outcome_detail"],
];

const NO_CALLS = {
  icon: History,
  title: t("No calls found"),
  description: t("A call appears here when it has ended."),
};

const NO_MATCHES = {
  icon: SearchX,
  title: t("No calls match these filters"),
  action: (
    <Button variant="default" onClick={() => setUrlParams({ period: null, extension: null, number: null })}>
      {t("Clear filters")}
    </Button>
  ),
};

/** The table keeps only the rows of a page, so this asks by itself whether the period is complete. */
function IncompleteNotice({ since }: { since?: string }) {
  const tenant = useTenant();
  const newest = useGet("/v1/tenants/{tenant}/interactions", { path: { tenant }, query: { since, limit: 1 } });
  if (!newest.data?.incomplete) return null;
  const text = t("Older calls are missing from this list. They appear as the server indexes them.");
  return <Alert color="yellow">{text}</Alert>;
}

export default function CallHistory() {
  const tenant = useTenant();
  const isUser = useSession().role === "user";
  const { since, until, number } = useRecordQuery();
  const [extension, setExtension] = useUrlState("extension");
  const query = { since, until, number, extension: extension || undefined };
  const input = { label: "", "aria-label": t("Extension"), placeholder: t("Extension"), w: 160 };
  const toolbar = (
    <>
      <PeriodFilter />
      {!isUser && (
        <Picker kind="extension" {...input} value={extension} onChange={(next) => setExtension(next ?? null)} />
      )}
      {number && (
        <Button
          variant="light"
          aria-label={t("Remove the filter {number}", { number: formatPhone(number) })}
          rightSection={<X size={14} />}
          onClick={() => setUrlParams({ number: null })}
        >
          {formatPhone(number)}
        </Button>
      )}
    </>
  );
  return (
    <Page
      title={t("Call history")}
      description={isUser ? t("The calls of your extension, newest first.") : t("One row for each call, newest first.")}
    >
      <IncompleteNotice since={since} />
      <DataTable
        list="/v1/tenants/{tenant}/interactions"
        label={t("Call history")}
        search={t("Part of a number or name")}
        query={query}
        filters={FILTERS}
        toolbar={toolbar}
        columns={COLUMNS}
        summary={(call) => <CallSummary call={call} />}
        csv={CSV_FIELDS}
        rowKey={(call) => call.id}
        rowHref={(call) => tenantPath(tenant, "history", call.id)}
        empty={Object.values(query).some(Boolean) ? NO_MATCHES : NO_CALLS}
      />
    </Page>
  );
}
