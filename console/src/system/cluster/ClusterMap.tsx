// The cluster's sites and nodes, with their load.

import { Group, Progress, Stack, Text } from "@mantine/core";
import { MapPin, Server } from "lucide-react";
import type { ReactNode } from "react";
import type { Schemas } from "../../api";
import { StatusBadge, type Tone, humanize, plural } from "../../kit";
import classes from "./cluster.module.css";

export type Cluster = Schemas["StatusView"];
export type Member = Schemas["MemberView"];

const TONES: Record<string, Tone> = { up: "good", down: "bad", draining: "warning", joining: "info" };

/** Without a quorum, the responding node cannot know whether the others are up. */
export function NodeState({ node, cluster }: { node: Member; cluster: Cluster }) {
  if (node.survival) return <StatusBadge tone="warning">Survival mode</StatusBadge>;
  if (!cluster.quorum && node.raft === "unreachable") return <StatusBadge tone="bad">Unreachable</StatusBadge>;
  if (!cluster.quorum) return <StatusBadge tone="warning">No quorum</StatusBadge>;
  const progress = node.joining ? `, ${node.joining.percent}% of the ${node.joining.step}` : "";
  return <StatusBadge tone={TONES[node.state]}>{humanize(node.state) + progress}</StatusBadge>;
}

export function ClusterBadges({ cluster: { quorum, survives } }: { cluster: Cluster }) {
  if (!quorum) return <StatusBadge tone="bad">No quorum</StatusBadge>;
  if (survives.any_one_node) return <StatusBadge tone="good">Survives the loss of any node</StatusBadge>;
  return <StatusBadge tone="warning">One more failure can stop the cluster</StatusBadge>;
}

interface Props {
  cluster: Cluster;
  /** Further content for each node's card. */
  children?: (node: Member) => ReactNode;
}

function NodeCard({ node, cluster, children }: Props & { node: Member }) {
  const calls = cluster.nodes.reduce((sum, one) => sum + one.calls, 0);
  const load = `${plural(node.calls, "call")}, ${plural(node.registrations, "registration")}`;
  const state = node.survival ? "survival" : node.state;
  return (
    <Stack gap={8} className={classes.node} data-state={state} role="group" aria-label={`Node ${node.name}`}>
      <Group gap={6}>
        <Server size={16} />
        <Text fw={600} size="sm" mr="auto">
          {node.name}
        </Text>
        {node.raft === "leader" && <StatusBadge tone="info">Leader</StatusBadge>}
        {node.non_voting && !node.joining && <StatusBadge tone="info">Non-voting</StatusBadge>}
        {!!node.missing_records && <StatusBadge tone="info">Fetching history</StatusBadge>}
        {node.audio_alarm && <StatusBadge tone="warning">Audio at risk</StatusBadge>}
        <NodeState node={node} cluster={cluster} />
      </Group>
      <Text size="xs" c="dimmed">
        {node.role === "witness" ? "Witness: votes, and takes no calls" : load}
      </Text>
      <Progress
        size="sm"
        value={calls ? (100 * node.calls) / calls : 0}
        aria-label={`Share of calls at ${node.name}`}
      />
      {children?.(node)}
    </Stack>
  );
}

function siteLoss({ quorum, survives, nodes }: Cluster, site: string): string {
  if (quorum && nodes.every((node) => node.site !== site || node.state === "down")) return "This site is down";
  // A site without voters is not listed, and the quorum does not need it.
  if (site in survives.site && !survives.site[site]) return "The quorum needs this site";
  const hasOther = nodes.some((node) => node.site !== site && node.role !== "witness" && node.state === "up");
  return hasOther ? "The cluster survives its loss" : "No other site takes calls";
}

export function ClusterMap({ cluster, children }: Props) {
  const sites = [...new Set(cluster.nodes.map(({ site }) => site))];
  return (
    <div className={classes.sites}>
      {sites.map((site) => {
        const nodes = cluster.nodes.filter((node) => node.site === site);
        const flex = `${nodes.length} 1 ${nodes.length * 244}px`;
        return (
          <div key={site} className={classes.site} style={{ flex }} role="group" aria-label={`Site ${site}`}>
            <Group gap={6} mb="xs">
              <MapPin size={14} />
              <Text size="sm" fw={600} mr="auto">
                {site}
              </Text>
              <Text size="xs" c="dimmed">
                {siteLoss(cluster, site)}
              </Text>
            </Group>
            <div className={classes.nodes}>
              {nodes.map((node) => (
                <NodeCard key={node.id} {...{ node, cluster, children }} />
              ))}
            </div>
          </div>
        );
      })}
    </div>
  );
}
