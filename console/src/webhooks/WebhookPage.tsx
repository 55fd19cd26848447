import { Button } from "@mantine/core";
import { useState } from "react";
import { type Schemas, request, useUrl } from "../api";
import { t } from "../i18n";
import { ConfirmButton, DescriptionList, Loaded, Page, Section, formatNumber, toast } from "../kit";
import { sentence, useAction, useNavigate, useParam } from "../kit";
import { Deliveries } from "./Deliveries";
import { Failure } from "./Failure";
import { useOwnedList } from "./owner";
import { SecretSection } from "./SecretSection";
import { type Webhook, WebhookBadge, WebhookDialog } from "./webhook";
import { EventNames, Url } from "./WebhookList";

type Status = Schemas["WebhookStatusView"];

function Actions({ url, webhook }: { url: string; webhook: Webhook }) {
  const test = useAction(() => request<Schemas["WebhookDeliveryView"]>("POST", `${url}/test`), {
    onSuccess: ({ error }) =>
      error
        ? toast.warning(t("The test event failed. {error}", { error: sentence(error) }))
        : toast.success(t("Test event delivered")),
  });
  const pause = useAction((paused: boolean) => request("PUT", url, { ...webhook, paused }));
  return (
    <>
      <Button variant="default" loading={pause.isPending} onClick={() => pause.run(!webhook.paused)}>
        {webhook.paused ? t("Resume") : t("Pause")}
      </Button>
      <Button loading={test.isPending} onClick={() => test.run()}>
        {t("Send test event")}
      </Button>
    </>
  );
}

function Settings({ url, webhook, status }: { url: string; webhook: Webhook; status?: Status }) {
  const [isEditing, setEditing] = useState(false);
  const [{ page }, navigate] = [useOwnedList("webhooks"), useNavigate()];
  const actions = (
    <>
      <Button variant="default" onClick={() => setEditing(true)}>
        {t("Edit")}
      </Button>
      <ConfirmButton
        title={t("Delete webhook {name}?", { name: webhook.name })}
        message={t("Its pending events and delivery log are lost. You can restore it and its secret from the trash.")}
        success={t("Webhook deleted")}
        onConfirm={() => request("DELETE", url).then(() => navigate(page))}
      >
        {t("Delete")}
      </ConfirmButton>
    </>
  );
  return (
    <Section title={t("Endpoint")} actions={actions}>
      <DescriptionList
        items={[
          { label: "URL", value: <Url url={webhook.url} /> },
          { label: t("Events"), value: <EventNames events={webhook.events} /> },
          { label: t("Pending events"), value: status && formatNumber(status.pending_events) },
          !!status?.pending_replays && { label: t("Pending replays"), value: formatNumber(status.pending_replays) },
        ]}
      />
      {isEditing && (
        <WebhookDialog webhook={webhook} onSaved={() => setEditing(false)} onClose={() => setEditing(false)} />
      )}
    </Section>
  );
}

export default function WebhookPage() {
  const name = useParam("name");
  const { page, urlOf } = useOwnedList("webhooks");
  const url = urlOf(name);
  const query = useUrl<Webhook>(url, { every: 3_000 });
  const status = useUrl<Status>(`${url}/status`, { every: 3_000, enabled: Boolean(query.data) }).data;
  return (
    <Page
      history={{ kind: "webhook", key: name }}
      title={name}
      breadcrumbs={[{ label: t("Webhooks"), href: page }]}
      badge={query.data && <WebhookBadge webhook={query.data} />}
      actions={query.data && <Actions url={url} webhook={query.data} />}
    >
      <Loaded query={query}>
        {(webhook) => (
          <>
            <Failure url={url} webhook={webhook} nextTry={status?.next_try_at} />
            <Settings url={url} webhook={webhook} status={status} />
            <SecretSection url={url} overlapEnd={status?.previous_secret_expires_at} />
            <Deliveries url={url} hasPending={Boolean(status?.pending_events || status?.pending_replays)} />
          </>
        )}
      </Loaded>
    </Page>
  );
}
