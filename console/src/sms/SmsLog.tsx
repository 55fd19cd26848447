import { Button, Text } from "@mantine/core";
import { MessageSquare, Send } from "lucide-react";
import { useState } from "react";
import { type Schemas, useAll, useGet, useTenant } from "../api";
import { t } from "../i18n";
import { DataTable, LinkButton, NO_VALUE, Page, StatusBadge, TextLink } from "../kit";
import { formatDateTime, formatMoney, formatPhone, tenantPath } from "../kit";
import { SendSms } from "./SendSms";

const STATES = {
  queued: [t("Queued"), "neutral"],
  sent: [t("Sent"), "info"],
  delivered: [t("Delivered"), "good"],
  failed: [t("Failed"), "bad"],
  unknown: [t("Outcome unknown"), "warning"],
  received: [t("Received"), "neutral"],
} as const;

const STATE_OPTIONS = Object.entries(STATES).map(([value, [label]]) => ({ value, label }));

function State({ sms: { state, error } }: { sms: Schemas["SmsView"] }) {
  const [label, tone] = STATES[state];
  return (
    <>
      <StatusBadge tone={tone}>{label}</StatusBadge>
      {error && (
        <Text size="xs" c="dimmed" maw={240} mt={4}>
          {error.charAt(0).toUpperCase() + error.slice(1)}
        </Text>
      )}
    </>
  );
}

const Message = ({ text }: { text?: string | null }) => (
  <Text size="sm" miw={140} maw={360} style={{ overflowWrap: "anywhere", whiteSpace: "pre-wrap" }}>
    {text}
  </Text>
);

export default function SmsLog() {
  const path = { tenant: useTenant() };
  const [isSending, setIsSending] = useState(false);
  const currency = useGet("/v1/tenants/{tenant}", { path }).data?.currency;
  const all = useAll("/v1/tenants/{tenant}/numbers", { path }).data;
  const numbers = (all ?? []).flatMap(({ number = "", sms }) => (sms ? [number] : []));
  const send = numbers.length > 0 && (
    <Button leftSection={<Send size={16} />} onClick={() => setIsSending(true)}>
      {t("Send SMS")}
    </Button>
  );
  const setUp = <TextLink href={tenantPath(path.tenant, "numbers")}>{t("Turn on SMS for a number")}</TextLink>;
  return (
    <Page
      title="SMS"
      description={t("The messages to and from all of your phone numbers. A failed message is free.")}
      actions={
        <>
          <LinkButton href={tenantPath(path.tenant, "sms", "opt-outs")} variant="default">
            {t("Opt-outs")}
          </LinkButton>
          {send}
        </>
      }
    >
      <DataTable
        list="/v1/tenants/{tenant}/sms"
        label="SMS"
        rowKey={(sms) => sms.id}
        search={t("Number or text")}
        filters={[{ field: "state", label: t("State"), options: STATE_OPTIONS }]}
        columns={[
          {
            header: t("Time"),
            secondary: true,
            cell: (sms) => <span style={{ whiteSpace: "nowrap" }}>{formatDateTime(sms.at)}</span>,
          },
          { header: t("From"), cell: (sms) => formatPhone(sms.from) },
          { header: t("To"), cell: (sms) => formatPhone(sms.to) },
          { header: t("Message"), cell: (sms) => <Message text={sms.text} /> },
          { header: t("State"), cell: (sms) => <State sms={sms} /> },
          { header: t("Parts"), align: "right", secondary: true, cell: (sms) => sms.parts },
          {
            header: t("Price"),
            align: "right",
            secondary: true,
            cell: ({ price }) => (price ? formatMoney(price, currency, 6) : NO_VALUE),
          },
        ]}
        empty={{
          icon: MessageSquare,
          title: t("No SMS yet"),
          description: t("Messages from the chat, from phones and from your programs appear here."),
          action: all && numbers.length === 0 && setUp,
        }}
      />
      {isSending && <SendSms numbers={numbers} onClose={() => setIsSending(false)} />}
    </Page>
  );
}
