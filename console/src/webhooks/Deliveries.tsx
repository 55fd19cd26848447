import { Button, Code, Text } from "@mantine/core";
import { Send } from "lucide-react";
import { useState } from "react";
import { type Schemas, request } from "../api";
import { t } from "../i18n";
import { ConfirmButton, FormDialog, Section, StatusBadge, TextField, type Tone, UrlTable } from "../kit";
import { formatDateTime, formatNumber, sentence, useAction, useForm } from "../kit";

type Delivery = Schemas["WebhookDeliveryView"];

const STATES: Record<Delivery["state"], [string, Tone]> = {
  delivered: [t("Delivered"), "good"],
  retrying: [t("Retrying"), "warning"],
  skipped: [t("Skipped"), "neutral"],
  failed: [t("Failed"), "bad"],
};

function ReplayDialog({ url, onClose }: { url: string; onClose: () => void }) {
  const form = useForm({
    initial: { since: "" },
    validate: ({ since }) => ({ since: !(new Date(since) <= new Date()) && t("Choose a date and time in the past.") }),
    onSubmit: ({ since }) => request("POST", `${url}/replay`, { since: new Date(since).toISOString() }),
    success: t("Replay started"),
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title={t("Replay events")} submitLabel={t("Replay")} onClose={onClose}>
      <TextField
        name="since"
        label={t("Since")}
        type="datetime-local"
        required
        description={t("Tandem sends all matching events since this time again, in order. New events go first.")}
        data-autofocus
      />
    </FormDialog>
  );
}

function RowAction({ url, delivery: { event, state } }: { url: string; delivery: Delivery }) {
  const replay = useAction(() => request("POST", `${url}/replay`, { event }), { success: t("Replay started") });
  if (!event) return null;
  if (state !== "retrying") {
    return (
      <Button size="xs" variant="default" loading={replay.isPending} onClick={() => replay.run()}>
        {t("Replay")}
      </Button>
    );
  }
  return (
    <ConfirmButton
      size="xs"
      title={t("Skip this event?")}
      message={t("Tandem stops retrying it, and continues with the next event. You can replay it later.")}
      success={t("Event skipped")}
      onConfirm={() => request("POST", `${url}/skip`, { event })}
    >
      {t("Skip")}
    </ConfirmButton>
  );
}

const Event = ({ delivery: { type, replay, at } }: { delivery: Delivery }) => (
  <>
    <Code>{type}</Code>
    <Text size="xs" c="dimmed">
      {formatDateTime(at)}
      {replay && t(", replay")}
    </Text>
  </>
);

export function Deliveries({ url, hasPending }: { url: string; hasPending: boolean }) {
  const [isReplaying, setReplaying] = useState(false);
  const actions = (
    <>
      {hasPending && (
        <ConfirmButton
          title={t("Skip all pending events?")}
          message={t(
            "Tandem also ends all replays, and continues with the next new event. You can replay the skipped " +
              "events later.",
          )}
          success={t("Pending events skipped")}
          onConfirm={() => request("POST", `${url}/skip`, { all: true })}
        >
          {t("Skip all")}
        </ConfirmButton>
      )}
      <Button variant="default" onClick={() => setReplaying(true)}>
        {t("Replay events")}
      </Button>
    </>
  );
  return (
    <Section title={t("Deliveries")} description={t("The last 50 deliveries, newest first.")} actions={actions}>
      <UrlTable<Delivery>
        url={`${url}/deliveries`}
        label={t("Deliveries")}
        every={3_000}
        search={false}
        csv={false}
        pageSize={100}
        rowKey={({ event, at, state, replay, duration_ms }) => `${event} ${at} ${state} ${replay} ${duration_ms}`}
        columns={[
          { header: t("Event"), cell: (delivery) => <Event delivery={delivery} /> },
          {
            header: t("Status"),
            cell: ({ state }) => <StatusBadge tone={STATES[state][1]}>{STATES[state][0]}</StatusBadge>,
          },
          {
            header: t("Response"),
            secondary: true,
            cell: ({ error, status }) => (error ? sentence(error) : `HTTP ${status}`),
          },
          { header: t("Tries"), align: "right", secondary: true, cell: ({ tries }) => formatNumber(tries) },
          {
            header: t("Duration"),
            align: "right",
            secondary: true,
            cell: (one) => `${formatNumber(one.duration_ms)} ms`,
          },
          { header: "", cell: (delivery) => <RowAction url={url} delivery={delivery} /> },
        ]}
        empty={{ icon: Send, title: t("No deliveries yet"), description: t("Send a test event to try your receiver.") }}
      />
      {isReplaying && <ReplayDialog url={url} onClose={() => setReplaying(false)} />}
    </Section>
  );
}
