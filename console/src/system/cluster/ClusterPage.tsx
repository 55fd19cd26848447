import { Alert } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { TriangleAlert } from "lucide-react";
import { apiUrl, fetchAll, useGet } from "../../api";
import { Loaded, Page, Section, Stat, StatGrid, formatNumber } from "../../kit";
import { May } from "../../kit/rights";
import { Checkup } from "./Checkup";
import { type Cluster, ClusterBadges, ClusterMap } from "./ClusterMap";
import { ClusterTime } from "./ClusterTime";
import { ClusterVersion } from "./ClusterVersion";
import { NodeDetails } from "./NodeDetails";
import { PhoneFailover } from "./PhoneFailover";
import { Losses, RestoredCopy } from "./Recovery";
import { SurvivalMode } from "./SurvivalMode";

/** The causes of calls that neither party wanted to end. */
const FAULTS = ["node_lost", "node_shutdown", "takeover_refused", "no_media", "internal"];

async function countFaultsToday(): Promise<number> {
  const since = new Date(new Date().setHours(0, 0, 0, 0)).toISOString();
  const lists = await Promise.all(FAULTS.map((cause) => fetchAll(apiUrl("/v1/cdrs", { query: { since, cause } }))));
  return lists.flat().length;
}

function Replicas() {
  const { data } = useGet("/v1/cluster/hash", { live: false });
  const missing = data?.nodes.filter(({ hash }) => !hash).map(({ name }) => name) ?? [];
  const hashes = new Set(data?.nodes.map(({ hash }) => hash).filter(Boolean));
  if (hashes.size > 1)
    return <Stat label="Replicas" value="Differ" tone="bad" hint="The nodes' states are not equal" />;
  if (missing.length > 0) {
    return <Stat label="Replicas" value="Unknown" tone="warning" hint={`No reply from ${missing.join(", ")}`} />;
  }
  return <Stat label="Replicas" value={data && "Agree"} hint={data && "All nodes have the same state"} />;
}

function Summary({ cluster: { nodes, quorum, leader } }: { cluster: Cluster }) {
  const { data: faults } = useQuery({ queryKey: ["faults today"], queryFn: countFaultsToday });
  const up = nodes.filter(({ state }) => state === "up" || state === "draining").length;
  return (
    <StatGrid>
      <Stat
        label="Nodes up"
        value={quorum ? `${up} of ${nodes.length}` : null}
        hint={leader && `${leader} is the leader`}
      />
      <Stat label="Active calls" value={formatNumber(nodes.reduce((sum, node) => sum + node.calls, 0))} />
      <Stat
        label="Calls lost today"
        value={formatNumber(faults)}
        tone={faults ? "warning" : undefined}
        hint="By a node failure or media timeout"
      />
      {quorum ? <Replicas /> : <Stat label="Replicas" value={null} hint="The comparison needs a quorum" />}
    </StatGrid>
  );
}

function QuorumAlert({ cluster: { nodes, quorum } }: { cluster: Cluster }) {
  const survivors = nodes.filter(({ survival }) => survival).map(({ name }) => name);
  if (quorum && survivors.length === 0) return null;
  const title = quorum ? "A node has no quorum" : "The cluster has no quorum";
  return (
    <Alert color="red" icon={<TriangleAlert size={18} />} title={title}>
      {survivors.length > 0
        ? `Survival mode connects calls at ${survivors.join(", ")}, but refuses changes and international calls. `
        : "It refuses changes, and new calls except emergency calls. "}
      Start the missing nodes, or restore the network between them.
    </Alert>
  );
}

export default function ClusterPage() {
  const query = useGet("/v1/cluster", { every: 2_000 });
  return (
    <Page
      title="Cluster"
      description="The health and load of each node."
      badge={query.data && <ClusterBadges cluster={query.data} />}
    >
      <Loaded query={query}>
        {(cluster) => (
          <>
            <QuorumAlert cluster={cluster} />
            <RestoredCopy restore={cluster.recovery?.restore} />
            <Summary cluster={cluster} />
            <Section title="Sites and nodes">
              <ClusterMap cluster={cluster}>{(node) => <NodeDetails node={node} cluster={cluster} />}</ClusterMap>
            </Section>
            {cluster.recovery && <Losses recovery={cluster.recovery} />}
            <May to="GET /v1/cluster/survival">
              <SurvivalMode hasQuorum={cluster.quorum} />
            </May>
          </>
        )}
      </Loaded>
      <May to="GET /v1/cluster/checkup">
        <ClusterTime hasQuorum={query.data?.quorum ?? true} />
        <ClusterVersion />
        <PhoneFailover />
        <Checkup />
      </May>
    </Page>
  );
}
