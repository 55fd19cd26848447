import { Button, Group, Text } from "@mantine/core";
import { useDisclosure } from "@mantine/hooks";
import { api } from "../../api";
import { ConfirmButton, DescriptionList, FormDialog, TextField } from "../../kit";
import { formatNumber, humanize, toast, useAction, useForm } from "../../kit";
import { May } from "../../kit/rights";
import type { Cluster, Member } from "./ClusterMap";

const NO_REASON: { reason?: string } = {};

const riskWarning = (trunks: string[]): string =>
  `Calls may end on ${trunks.length === 1 ? "trunk" : "trunks"} ${trunks.join(", ")}: ` +
  "the last trunk test could not move a call to another node.";

function DrainDialog({ node, onClose }: { node: string; onClose: () => void }) {
  const form = useForm({
    initial: NO_REASON,
    onSubmit: (query) => api.post("/v1/cluster/nodes/{node}/drain", { path: { node }, query }),
    success: `Node ${node} is draining`,
    onSuccess: ({ trunks_at_risk: trunks = [] }) => {
      if (trunks.length > 0) toast.warning(riskWarning(trunks));
      onClose();
    },
  });
  return (
    <FormDialog form={form} title={`Drain node ${node}?`} submitLabel="Drain" onClose={onClose}>
      <Text size="sm">
        The node accepts no new calls or registrations, and moves its calls to other nodes. Draining lasts until you
        resume or restart the node.
      </Text>
      <TextField name="reason" label="Reason" placeholder="Kernel update" data-autofocus />
    </FormDialog>
  );
}

function Actions({ node: { name, state, role, raft } }: { node: Member }) {
  const [isDraining, drain] = useDisclosure();
  const path = { node: name };
  const resume = useAction(() => api.post("/v1/cluster/nodes/{node}/undrain", { path }), {
    success: `Node ${name} accepts calls again`,
  });
  const button = { size: "xs", variant: "default" };
  return (
    <Group gap="xs" mt="auto">
      {state === "up" && role === "full" && (
        <Button {...button} onClick={drain.open}>
          Drain
        </Button>
      )}
      {state === "draining" && (
        <Button {...button} loading={resume.isPending} onClick={() => resume.run()}>
          Resume
        </Button>
      )}
      {state === "up" && role === "full" && raft === "follower" && (
        <ConfirmButton
          size="xs"
          danger={false}
          title={`Make ${name} the Raft leader?`}
          message="Calls continue. The new leader registers the trunks again."
          success={`Node ${name} is the leader`}
          onConfirm={() => api.post("/v1/cluster/nodes/{node}/lead", { path })}
        >
          Make leader
        </ConfirmButton>
      )}
      {isDraining && <DrainDialog node={name} onClose={drain.close} />}
    </Group>
  );
}

export function NodeDetails({ node, cluster }: { node: Member; cluster: Cluster }) {
  const { rtt_ms, addresses = [], index_rebuild_percent: rebuilt, missing_records: missing = 0 } = node;
  return (
    <>
      <DescriptionList
        items={[
          { label: "Version", value: node.version },
          { label: "Disk", value: node.storage_error ?? (node.storage === "ok" ? "OK" : humanize(node.storage)) },
          { label: "Round trip", value: typeof rtt_ms === "number" ? `${formatNumber(rtt_ms)} ms` : null },
          !!node.audio_alarm && { label: "Audio", value: node.audio_alarm.replace(/^t/, "T") },
          addresses.length > 0 && { label: "Service addresses", value: addresses.join(", ") },
          !!node.drain_reason && { label: "Drain reason", value: node.drain_reason },
          !!node.refused && { label: "Refused", value: node.refused },
          missing > 0 && { label: "History", value: `${formatNumber(missing)} records left to fetch` },
          typeof rebuilt === "number" && { label: "Index rebuild", value: `${rebuilt}%` },
        ]}
      />
      {cluster.quorum && (
        <May to="POST /v1/cluster/nodes/{node}/drain">
          <Actions node={node} />
        </May>
      )}
    </>
  );
}
