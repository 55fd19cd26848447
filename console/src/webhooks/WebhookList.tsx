import { Button, Code, Group, Text } from "@mantine/core";
import { Plus, Webhook as WebhookIcon } from "lucide-react";
import { useState } from "react";
import { useIsFrozen } from "../api";
import { t } from "../i18n";
import { Page, UrlTable, formatNumber, useNavigate } from "../kit";
import { useOwnedList } from "./owner";
import { type Webhook, WebhookBadge, WebhookDialog } from "./webhook";

export function EventNames({ events = [], shown = Infinity }: { events?: string[]; shown?: number }) {
  if (events.length === 0 || events.includes("*")) return t("All events");
  return (
    <Group gap={4}>
      {events.slice(0, shown).map((name, index) => (
        <Code key={index}>{name}</Code>
      ))}
      {events.length > shown && t("and {count} more", { count: events.length - shown })}
    </Group>
  );
}

export const Url = ({ url }: { url?: string }) => (
  <Text span inherit style={{ overflowWrap: "anywhere" }}>
    {url}
  </Text>
);

export default function WebhookList() {
  const { tenant, url, pageOf } = useOwnedList("webhooks");
  const [isAdding, setAdding] = useState(false);
  const navigate = useNavigate();
  const isFrozen = useIsFrozen();
  return (
    <Page
      title={t("Webhooks")}
      description={
        tenant
          ? t("Tandem posts the events of this phone system to your URLs, signed and in order.")
          : t("Tandem posts the events of all customers and of the cluster to your URLs, signed and in order.")
      }
      actions={
        <Button leftSection={<Plus size={16} />} disabled={isFrozen} onClick={() => setAdding(true)}>
          {t("Add webhook")}
        </Button>
      }
    >
      <UrlTable<Webhook>
        url={url}
        label={t("Webhooks")}
        search={false}
        csv={false}
        rowKey={({ name }) => name}
        rowHref={({ name }) => pageOf(name)}
        columns={[
          { header: t("Name"), sort: "name", cell: ({ name }) => name },
          { header: "URL", secondary: true, cell: (webhook) => <Url url={webhook.url} /> },
          { header: t("Events"), secondary: true, cell: ({ events }) => <EventNames events={events} shown={2} /> },
          { header: t("Status"), cell: (webhook) => <WebhookBadge webhook={webhook} /> },
          { header: t("Pending"), align: "right", cell: ({ pending_events = 0 }) => formatNumber(pending_events) },
        ]}
        empty={{
          icon: WebhookIcon,
          title: t("No webhooks yet"),
          description: t("Add one to tell your CRM or your own program when a call rings, is answered or ends."),
        }}
      />
      {isAdding && <WebhookDialog onSaved={(name) => navigate(pageOf(name))} onClose={() => setAdding(false)} />}
    </Page>
  );
}
