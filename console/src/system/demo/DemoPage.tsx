import { Alert, Button, Group, SimpleGrid, Stack, Text, Title } from "@mantine/core";
import { useMutation } from "@tanstack/react-query";
import { PhoneCall, RotateCw, Unplug } from "lucide-react";
import { type Schemas, reloadAtLiveNode, useGet, useSession } from "../../api";
import { ErrorAlert, Loaded, Page, Section, plural } from "../../kit";
import { usePhone } from "../../phone";
import classes from "../cluster/cluster.module.css";
import type { Member } from "../cluster/ClusterMap";
import { control } from "./controls";
import { Scenarios } from "./Scenarios";

const POLL_MS = 1_000;
/** The extension of the demo's simulated colleague. */
const COLLEAGUE = "104";

function describe(call?: Schemas["CallView"]): string {
  if (!call) return "No call is active. Call the simulated colleague to start one.";
  const verb = call.answer ? "is talking to" : "is calling";
  return `${call.from} ${verb} ${call.to}. Node ${call.node} carries the call.`;
}

function Node({ node, hasQuorum, run }: { node: Member; hasQuorum: boolean; run: (path: string) => void }) {
  const { name, state } = node;
  const button = (operation: string, label: string, needsDown: boolean) => (
    <Button
      size="xs"
      variant="default"
      disabled={hasQuorum && needsDown !== (state === "down")}
      onClick={() => run(`${name}/${operation}`)}
    >
      {label}
    </Button>
  );
  const color = hasQuorum ? `var(--tone-${state === "down" ? "bad" : "good"})` : undefined;
  const stateAlone = node.survival ? "in survival mode" : "unknown";
  return (
    <Stack gap="xs" className={classes.node} data-state={hasQuorum ? state : undefined}>
      <Group justify="space-between">
        <Title order={3} c={color}>{`${name} is ${hasQuorum ? state : stateAlone}`}</Title>
        <Text size="xs" c="dimmed">
          {plural(node.calls, "call")}
        </Text>
      </Group>
      <Group gap="xs">
        {button("kill", `Kill ${name}`, false)}
        {button("freeze", `Freeze ${name} for 30 s`, false)}
        {button("start", `Start ${name}`, true)}
      </Group>
    </Stack>
  );
}

export default function DemoPage() {
  const session = useSession();
  const phone = usePhone();
  const cluster = useGet("/v1/cluster", { every: POLL_MS });
  const calls = useGet("/v1/calls", { every: POLL_MS }).data?.items;
  const isOwn = ({ tenant, from, to }: Schemas["CallView"]) =>
    tenant === session.tenant && [from, to].includes(session.phone?.extension ?? "");
  const call = calls?.find(isOwn) ?? calls?.[0];
  const survivor = cluster.data?.nodes.find(({ survival }) => survival);
  const { mutate: run, error } = useMutation({ mutationFn: (path: string) => control(session, path) });
  return (
    <Page
      title="Failover demo"
      description="Kill or freeze a node during a call. Another node takes over, and the phone shows the audio gap."
    >
      <Section title="Current call">
        <Text role="status">{calls && describe(call)}</Text>
        <Group gap="xs">
          {phone.phase === "ready" && (
            <Button leftSection={<PhoneCall size={16} />} onClick={() => phone.dial(COLLEAGUE)}>
              Call the colleague
            </Button>
          )}
          <Button leftSection={<Unplug size={16} />} disabled={!call} onClick={() => run(`${call?.node}/kill`)}>
            Kill the call's node
          </Button>
          <Button variant="default" leftSection={<RotateCw size={16} />} onClick={() => reloadAtLiveNode(session)}>
            Reload the page
          </Button>
        </Group>
      </Section>
      <ErrorAlert error={error} />
      {cluster.data?.quorum === false && (
        <Alert color="yellow" title="The cluster has no quorum">
          Two of three nodes are down.{" "}
          {survivor
            ? `Node ${survivor.name} connects calls in survival mode. It refuses changes until you start another node.`
            : "The calls of the remaining node continue, but it takes no new call outside survival mode."}
        </Alert>
      )}
      <Section title="Nodes" description="A killed node's ports close at once. A frozen node only stops responding.">
        <Loaded query={cluster}>
          {({ nodes, quorum }) => (
            <SimpleGrid cols={{ base: 1, md: 3 }}>
              {nodes.map((node) => (
                <Node key={node.name} node={node} hasQuorum={quorum} run={run} />
              ))}
            </SimpleGrid>
          )}
        </Loaded>
      </Section>
      <Scenarios />
    </Page>
  );
}
