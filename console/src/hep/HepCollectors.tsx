import { Text } from "@mantine/core";
import { Radar } from "lucide-react";
import { type Schemas, api } from "../api";
import { FieldRow, MultiSelectField, NumberField, SecretField, SelectField } from "../kit";
import { StatusBadge, SwitchField, TextField, sentence } from "../kit";
import { ResourceTable } from "../system/ResourceTable";

type Collector = Schemas["HepCollector"];

const PATH = "/v1/hep-collectors/{key}";
const TRANSPORTS = [
  { value: "udp", label: "UDP" },
  { value: "tcp", label: "TCP" },
];
const METHODS = ["OPTIONS", "REGISTER", "SUBSCRIBE", "NOTIFY", "PUBLISH", "MESSAGE", "INFO"];

function save(collector: Collector, isNew: boolean) {
  const options = { path: { key: collector.name ?? "" }, body: { ...collector, last_error: undefined } };
  return isNew ? api.create(PATH, options) : api.put(PATH, options);
}

function contents({ skip_methods = [], skip_rtcp }: Collector): string {
  const sip = skip_methods.length > 0 ? `SIP without ${skip_methods.join(", ")}` : "All SIP";
  return skip_rtcp ? sip : `${sip}; RTCP reports`;
}

function Status({ collector }: { collector: Collector }) {
  if (!collector.last_error) return <StatusBadge tone="good">No errors</StatusBadge>;
  return (
    <>
      <StatusBadge tone="bad">Failing</StatusBadge>
      <Text size="xs" c="dimmed" maw={340} mt={4} style={{ whiteSpace: "normal" }}>
        {sentence(collector.last_error)}
      </Text>
    </>
  );
}

function Secrets({ collector }: { collector: Collector }) {
  return collector.unmasked ? <StatusBadge tone="warning">Unmasked</StatusBadge> : "Masked";
}

function Fields({ collector, isNew }: { collector: Collector; isNew: boolean }) {
  const methods = [...new Set([...METHODS, ...(collector.skip_methods ?? [])])];
  return (
    <>
      {isNew && <TextField name="name" label="Name" placeholder="homer" required data-autofocus />}
      <FieldRow>
        <TextField
          name="address"
          label="Address"
          description="The default port is 9060."
          placeholder="homer.example.com:9060"
          required
        />
        <SelectField
          name="transport"
          label="Transport"
          description="Neither is encrypted. Use a private network."
          options={TRANSPORTS}
        />
      </FieldRow>
      <FieldRow>
        <SecretField
          name="password"
          label="Password"
          description={isNew ? "Only if the collector requires one." : "Kept unless the address changes."}
        />
        <NumberField name="agent_id" label="Capture agent ID" description="Identifies this cluster." min={0} />
      </FieldRow>
      <MultiSelectField
        name="skip_methods"
        label="Skipped methods"
        description="These requests and their responses are not sent. OPTIONS pings are often most of the traffic."
        options={methods.map((method) => ({ value: method, label: method }))}
      />
      <SwitchField name="skip_rtcp" label="Skip RTCP reports" description="Homer draws its quality charts from them." />
      <SwitchField
        name="unmasked"
        label="Send secrets unmasked"
        description="Anybody who reads the capture then gets SRTP keys, digest responses and DTMF in INFO requests."
      />
    </>
  );
}

export default function HepCollectors() {
  return (
    <ResourceTable<Collector>
      isPage
      list="/v1/hep-collectors"
      label="HEP collectors"
      noun="collector"
      description="Every node sends a copy of its SIP messages and RTCP reports to these servers, such as Homer."
      icon={Radar}
      keyOf={({ name }) => name}
      columns={[
        { header: "Name", sort: "name", cell: ({ name }) => name },
        { header: "Address", cell: ({ address, transport = "udp" }) => `${address} (${transport.toUpperCase()})` },
        { header: "Receives", secondary: true, cell: contents },
        { header: "Secrets", secondary: true, cell: (collector) => <Secrets collector={collector} /> },
        { header: "Status", cell: (collector) => <Status collector={collector} /> },
      ]}
      blank={{ transport: "udp", agent_id: 2001 }}
      save={save}
      remove={(key) => api.delete(PATH, { path: { key } })}
      absence="Add Homer or sngrep to search the SIP messages of past calls. Each node keeps only its latest ones."
      removal="The nodes stop sending to it. The messages that it has stored stay there."
      fields={(collector, isNew) => <Fields collector={collector} isNew={isNew} />}
    />
  );
}
