import { Text } from "@mantine/core";
import { History } from "lucide-react";
import type { ReactNode } from "react";
import { useTenant } from "../../api";
import { CallSummary } from "../../calls/history/CallSummary";
import { type Interaction, Result } from "../../calls/history/display";
import { NoteButton } from "../../calls/notes/NoteButton";
import { Notes } from "../../calls/notes/Notes";
import { recordingColumns } from "../../calls/recordingColumns";
import { t } from "../../i18n";
import { ErrorAlert, Loaded, Section, SimpleTable } from "../../kit";
import { formatDateTime, formatDuration, humanize, tenantPath } from "../../kit";
import { May } from "../../kit/rights";
import { LATEST, type Sms, useCalls, useRecordings, useTexts } from "./queries";

const limitNote = (rows: unknown[]): string | false =>
  rows.length === LATEST && t("These are the latest {count}.", { count: LATEST });

function Calls({ calls }: { calls: Interaction[] }): ReactNode {
  const tenant = useTenant();
  return (
    <Section title={t("Calls")} description={limitNote(calls)}>
      <SimpleTable<Interaction>
        label={t("Calls")}
        rows={calls}
        rowKey={({ id }) => id}
        rowHref={({ id }) => tenantPath(tenant, "history", id)}
        summary={(call) => <CallSummary call={call} />}
        columns={[
          { header: t("Time"), cell: (call) => formatDateTime(call.started_at) },
          { header: t("Direction"), cell: (call) => humanize(call.direction) },
          { header: t("Outcome"), cell: (call) => <Result call={call} /> },
          { header: t("Talk time"), align: "right", cell: (call) => formatDuration(call.talk_s || null) },
          { header: "", align: "right", cell: (call) => <NoteButton {...{ tenant, call }} isIcon /> },
        ]}
        empty={{ icon: History, title: t("No calls found") }}
      />
    </Section>
  );
}

function Texts({ texts }: { texts: Sms[] }): ReactNode {
  return (
    <Section title="SMS" description={limitNote(texts)}>
      {texts.map(({ key, at, isInbound, text }) => (
        <div key={key}>
          <Text size="xs" c="dimmed">
            {isInbound ? t("Received") : t("Sent")} · {formatDateTime(at)}
          </Text>
          <Text size="sm" style={{ overflowWrap: "anywhere", whiteSpace: "pre-wrap" }}>
            {text}
          </Text>
        </div>
      ))}
    </Section>
  );
}

/** The notes, calls, texts and recordings of these numbers that the user may see. */
export function Activity({ numbers }: { numbers: string[] }): ReactNode {
  const tenant = useTenant();
  const [calls, texts, recordings] = [useCalls(numbers), useTexts(numbers), useRecordings(numbers)];
  const failure = texts.error ?? recordings.error;
  return (
    <>
      {failure && <ErrorAlert error={failure} />}
      <Notes calls={calls.data ?? []} hasLinks />
      <May to="GET /v1/tenants/{tenant}/interactions">
        <Loaded query={calls}>{(rows) => <Calls calls={rows} />}</Loaded>
      </May>
      {texts.data?.[0] && <Texts texts={texts.data} />}
      {recordings.data?.[0] && (
        <Section title={t("Recordings")} description={limitNote(recordings.data)}>
          <SimpleTable
            label={t("Recordings")}
            rows={recordings.data}
            rowKey={({ id }) => id}
            columns={recordingColumns(tenant)}
          />
        </Section>
      )}
    </>
  );
}
