import { Alert, Button, Group, Text } from "@mantine/core";
import { useState } from "react";
import { api, useAll, useMay } from "../api";
import { ConfirmButton, FormDialog, Loaded, NumberField, Page, SimpleTable, StatusBadge } from "../kit";
import { durationMs, formatDate, plural, useForm, useNow } from "../kit";

const PATH = "/v1/retention/{key}";
const DAY_MS = 86_400_000;
const KINDS = [
  { key: "cdrs", label: "CDRs", note: "Reports cover only retained CDRs. A CDR stays until it is invoiced and fed." },
  { key: "events", label: "Events", note: "The history from which event streams resume and webhooks replay." },
  { key: "audit", label: "Audit log", note: "The record of configuration changes and of access to recordings." },
  { key: "voicemail", label: "Voicemail", note: "Heard and unheard messages, with their transcripts." },
  { key: "faxes", label: "Received faxes", note: "The faxes in mailboxes." },
  { key: "feed_files", label: "CDR feed files", note: "The daily files that feeds write on each node." },
];

type Rule = (typeof KINDS)[number] & { keep?: string };

const daysOf = (keep: string | undefined) => (keep ? durationMs(keep) / DAY_MS : undefined);

function Kept({ keep }: { keep?: string }) {
  const days = daysOf(keep);
  if (days === undefined) return <StatusBadge>Indefinitely</StatusBadge>;
  return <StatusBadge tone="info">{Number.isInteger(days) ? plural(days, "day") : keep}</StatusBadge>;
}

function RuleDialog({ rule, onClose }: { rule: Rule; onClose: () => void }) {
  const now = useNow(60_000);
  const stored = daysOf(rule.keep);
  const form = useForm<{ days?: number }>({
    initial: { days: stored && Math.ceil(stored) },
    validate: ({ days }) => ({ days: days === 0 && "Enter at least one day." }),
    onSubmit: ({ days }) => api.put(PATH, { path: { key: rule.key }, body: { keep: `${days}d` } }),
    success: "Retention time saved",
    onSuccess: onClose,
  });
  const { days } = form.values;
  return (
    <FormDialog
      form={form}
      title={`Retention: ${rule.label}`}
      submitLabel="Save and delete older data"
      onClose={onClose}
    >
      <NumberField
        name="days"
        label="Days to keep"
        description="A year has 365 days."
        max={36_500}
        required
        data-autofocus
      />
      {!!days && (
        <Alert color="yellow" title="This cannot be undone">
          Saving deletes this data from before {formatDate(now - days * DAY_MS)} at once, for all customers.
        </Alert>
      )}
    </FormDialog>
  );
}

function Actions({ rule, onEdit }: { rule: Rule; onEdit: () => void }) {
  return (
    <Group gap="xs" justify="flex-end">
      {rule.keep && (
        <ConfirmButton
          size="xs"
          danger={false}
          title={`${rule.label}: keep indefinitely?`}
          message="Nothing more expires. Data that has already expired does not come back."
          success="Retention time removed"
          onConfirm={() => api.delete(PATH, { path: { key: rule.key } })}
        >
          Keep all
        </ConfirmButton>
      )}
      <Button size="xs" variant="default" onClick={onEdit}>
        {rule.keep ? "Change" : "Set limit"}
      </Button>
    </Group>
  );
}

function Kind({ rule }: { rule: Rule }) {
  return (
    <>
      <Text size="sm" fw={500}>
        {rule.label}
      </Text>
      <Text size="xs" c="dimmed" style={{ whiteSpace: "normal" }}>
        {rule.note}
      </Text>
    </>
  );
}

export default function Retention() {
  const stored = useAll("/v1/retention");
  const mayEdit = useMay()(`PUT ${PATH}`);
  const [edited, setEdited] = useState<Rule>();
  return (
    <Page
      title="Data retention"
      description="The time for which data is kept, for all customers. The ledger and invoices never expire, and recordings have a retention time in each customer's settings."
    >
      <Loaded query={stored}>
        {(rules) => (
          <SimpleTable<Rule>
            label="Retention times"
            rows={KINDS.map((kind) => ({ ...kind, keep: rules.find(({ name }) => name === kind.key)?.keep }))}
            rowKey={({ key }) => key}
            columns={[
              { header: "Data", cell: (rule) => <Kind rule={rule} /> },
              { header: "Kept", cell: ({ keep }) => <Kept keep={keep} /> },
              { header: "", cell: (rule) => mayEdit && <Actions rule={rule} onEdit={() => setEdited(rule)} /> },
            ]}
          />
        )}
      </Loaded>
      {edited && <RuleDialog rule={edited} onClose={() => setEdited(undefined)} />}
    </Page>
  );
}
