import { Text } from "@mantine/core";
import { BellOff } from "lucide-react";
import { type Schemas, api } from "../api";
import { ConfirmButton, DataTable, DurationField, FormDialog, SelectField, TextField } from "../kit";
import { durationMs, formatDateTime, useForm } from "../kit";
import { Author } from "../system/access/Author";
import { type Alert, titleOf } from "./alerts";

const SILENCES = "/v1/alerts/silences";
const MINUTES_MAX = 30 * 24 * 60;

const minutesOf = (duration = "") => Math.ceil(durationMs(duration) / 60_000);

export function SilenceDialog({ alert, onClose }: { alert: Alert; onClose: () => void }) {
  const form = useForm({
    initial: { scope: "subject", duration: "1h", reason: "" },
    validate: ({ duration }) => {
      const minutes = minutesOf(duration);
      return { duration: (minutes < 1 || minutes > MINUTES_MAX) && "Enter a time from 1 minute to 30 days." };
    },
    onSubmit: ({ scope, duration, reason }) => {
      const only = scope === "subject" ? { subject: alert.subject, tenant: alert.tenant } : {};
      return api.post(SILENCES, { body: { kind: alert.kind, ...only, reason, minutes: minutesOf(duration) } });
    },
    success: "Alert silenced",
    onSuccess: onClose,
  });
  const scopes = [
    { value: "subject", label: `Only ${alert.subject}` },
    { value: "all", label: "All alerts of this kind" },
  ];
  return (
    <FormDialog form={form} title={`Silence “${titleOf(alert)}”`} submitLabel="Silence" onClose={onClose}>
      <Text size="sm">
        A silenced alert stays in the list, but is not sent by e-mail or webhook, and does not count in the metrics. If
        it outlasts the silence, it is sent then.
      </Text>
      <SelectField name="scope" label="Applies to" options={scopes} required />
      <DurationField name="duration" label="Duration" required />
      <TextField name="reason" label="Reason" required data-autofocus />
    </FormDialog>
  );
}

function EndButton({ silence }: { silence: Schemas["AlertSilenceView"] }) {
  return (
    <ConfirmButton
      size="xs"
      danger={false}
      title={`End the silence of “${titleOf(silence)}”?`}
      message="Its alerts that are still active are sent, unless another silence covers them."
      success="Silence ended"
      onConfirm={() => api.delete("/v1/alerts/silences/{id}", { path: { id: silence.id } })}
    >
      End
    </ConfirmButton>
  );
}

export function AlertSilences() {
  return (
    <DataTable
      list={SILENCES}
      id="silences"
      label="Silences"
      rowKey={({ id }) => id}
      columns={[
        { header: "Alert", cell: titleOf },
        {
          header: "Applies to",
          cell: ({ tenant, subject }) => [tenant, subject].filter(Boolean).join(" / ") || "All alerts of this kind",
        },
        { header: "Reason", cell: ({ reason }) => reason },
        { header: "Until", sort: "until", cell: ({ until }) => formatDateTime(until) },
        { header: "Created by", cell: ({ created_by: by }) => by && <Author principal={by} /> },
        { header: "", cell: (silence) => <EndButton silence={silence} /> },
      ]}
      empty={{
        icon: BellOff,
        title: "No silences",
        description: "Silence an active alert to keep it from being sent for a time.",
      }}
    />
  );
}
