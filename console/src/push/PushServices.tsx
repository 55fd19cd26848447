import { Alert, Button, Text } from "@mantine/core";
import { BellRing } from "lucide-react";
import { api, useAll } from "../api";
import { StatusBadge, formatNumber, sentence, useAction } from "../kit";
import { ResourceTable } from "../system/ResourceTable";
import { KINDS, type PushService, ServiceFields, toBody } from "./fields";

const PATH = "/v1/push-services/{key}";

function save(service: PushService, isNew: boolean) {
  const options = { path: { key: service.name ?? "" }, body: toBody(service) };
  return isNew ? api.create(PATH, options) : api.put(PATH, options);
}

function Status({ service }: { service: PushService }) {
  if (!service.last_error) return <StatusBadge tone="good">Active</StatusBadge>;
  return (
    <>
      <StatusBadge tone="bad">Failing</StatusBadge>
      <Text size="xs" c="dimmed" maw={340} mt={4} style={{ whiteSpace: "normal" }}>
        {sentence(service.last_error)}
      </Text>
    </>
  );
}

function WebPushOffer() {
  const { data } = useAll("/v1/push-services");
  const switchOn = useAction(() => save({ name: "web", kind: "webpush" }, true), { success: "Web Push is on" });
  if (!data || data.some(({ kind }) => kind === "webpush")) return null;
  return (
    <Alert role="note" icon={<BellRing size={18} />} title="Let the console's softphone ring while it is closed">
      Web Push needs no account and no keys. Users then find “Notify me of calls” in their softphone.
      <Button display="block" mt="sm" loading={switchOn.isPending} onClick={() => switchOn.run()}>
        Switch on Web Push
      </Button>
    </Alert>
  );
}

export default function PushServices() {
  return (
    <ResourceTable<PushService>
      isPage
      list="/v1/push-services"
      label="Push services"
      noun="push service"
      description="A push notification wakes a sleeping softphone, and the call waits for it."
      icon={BellRing}
      keyOf={({ name }) => name}
      columns={[
        { header: "Name", sort: "name", cell: ({ name }) => name },
        { header: "Service", cell: ({ kind }) => KINDS[kind ?? "webpush"] },
        { header: "App", secondary: true, cell: ({ app }) => app },
        { header: "Phones", align: "right", secondary: true, cell: ({ phones }) => formatNumber(phones ?? 0) },
        { header: "Status", cell: (service) => <Status service={service} /> },
      ]}
      blank={{ kind: "webpush" }}
      save={save}
      remove={(key) => api.delete(PATH, { path: { key } })}
      absence="Softphones ring only while they are open and connected."
      removal="Its phones no longer ring while they sleep."
      fields={(service, isNew) => <ServiceFields kind={service.kind} isNew={isNew} />}
    >
      <WebPushOffer />
    </ResourceTable>
  );
}
