import { Text } from "@mantine/core";
import { MessageSquare } from "lucide-react";
import { api } from "../api";
import { prefixesError } from "../commerce/fields";
import { nameError } from "../customers/account";
import { StatusBadge, formatNumber } from "../kit";
import { ResourceTable } from "../system/ResourceTable";
import { type Gateway, GatewayFields, KINDS } from "./GatewayFields";

const PATH = "/v1/sms-gateways/{key}";

function Status({ error }: { error: unknown }) {
  if (typeof error !== "string") return <StatusBadge tone="neutral">No failure reported</StatusBadge>;
  return (
    <>
      <StatusBadge tone="bad">Failing</StatusBadge>
      <Text size="xs" c="dimmed" maw={320} mt={4}>
        {error.charAt(0).toUpperCase() + error.slice(1)}
      </Text>
    </>
  );
}

function senders({ senders, supplier }: Gateway): string {
  const prefixes = senders?.join(", ");
  return supplier ? `${prefixes || "DIDs"} from ${supplier}` : prefixes || "All DIDs";
}

const smscError = (url = "") =>
  !/^smpps?:\/\/[^\s/]+:\d+\/?$/.test(url) && "Enter smpp:// or smpps://, then the host and the port.";

export default function Gateways() {
  return (
    <ResourceTable<Gateway>
      isPage
      list="/v1/sms-gateways"
      label="SMS gateways"
      noun="gateway"
      description="These carriers send and receive the SMS of your customers' DIDs. Rate decks set the prices. A wrong password shows once an SMPP gateway has tried to bind, or an HTTP gateway to send."
      icon={MessageSquare}
      keyOf={(gateway) => gateway.name}
      columns={[
        { header: "Name", sort: "name", cell: (gateway) => gateway.name },
        { header: "Protocol", sort: "kind", cell: ({ kind = "smpp" }) => KINDS[kind] },
        { header: "Status", cell: (gateway) => <Status error={gateway.last_error} /> },
        { header: "Senders", secondary: true, cell: senders },
        { header: "Destinations", secondary: true, cell: ({ prefixes }) => prefixes?.join(", ") || "All numbers" },
        { header: "Queued", align: "right", cell: (gateway) => formatNumber(gateway.queued) },
      ]}
      blank={{ kind: "smpp", per_second: 10, window: 10, enquire_link_s: 30, receipt_ids: "same" }}
      validate={(gateway, saved) => ({
        name: !saved && nameError(gateway.name),
        url: gateway.kind === "smpp" && smscError(gateway.url),
        senders: prefixesError(gateway.senders),
        prefixes: prefixesError(gateway.prefixes),
      })}
      save={(body, isNew) => (isNew ? api.create : api.put)(PATH, { path: { key: body.name ?? "" }, body })}
      remove={(key) => api.delete(PATH, { path: { key } })}
      absence="Connect an SMSC, Telnyx or Twilio. Until then, SMS reach only the DIDs that are hosted here."
      removal="Its queued messages fail and are refunded, and it delivers no further SMS or receipts."
      fields={(_, isNew, form) => <GatewayFields form={form} isNew={isNew} />}
    />
  );
}
