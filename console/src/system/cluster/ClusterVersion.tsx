// The state machine version, and the operator's hold on it during an upgrade.

import { Button } from "@mantine/core";
import { type Schemas, api, useGet } from "../../api";
import { ConfirmButton, DescriptionList, Loaded, Section, StatusBadge, useAction } from "../../kit";

type Version = Schemas["ClusterVersionView"];
const PATH = "/v1/cluster/version";

const setHeld = (held: boolean) => api.post(PATH, { body: { held } });

/** The newest version that all nodes support. */
const commonVersion = ({ nodes }: Version) => Math.min(...nodes.map(({ supported }) => supported));

function Consequences({ version }: { version: Version }) {
  const [active, next] = [version.active, commonVersion(version)];
  return (
    <>
      {next > active
        ? `The hold ends, and the version rises from ${active} to ${next}. `
        : `The hold ends. The version stays at ${active}, and rises as soon as all nodes support a newer one. `}
      <b>A raise cannot be undone:</b> a release without the new version then refuses to start.
    </>
  );
}

function Buttons({ version }: { version: Version }) {
  const hold = useAction(() => setHeld(true), { success: "The version is held" });
  // A node that was down or has joined since lacks the hold.
  const canHold = version.nodes.some(({ holds }) => holds === false);
  return (
    <>
      <Button size="xs" variant="default" disabled={!canHold} loading={hold.isPending} onClick={() => hold.run()}>
        Hold
      </Button>
      <ConfirmButton
        size="xs"
        disabled={!version.held}
        c={version.held ? "var(--tone-bad)" : undefined}
        title="Raise the state machine version?"
        message={<Consequences version={version} />}
        success="The hold has ended"
        onConfirm={() => setHeld(false)}
      >
        Raise
      </ConfirmButton>
    </>
  );
}

function Hold({ version: { held, nodes } }: { version: Version }) {
  const namesOf = (holds: boolean | null) =>
    nodes.flatMap((node) => ((node.holds ?? null) === holds ? [node.name] : [])).join(", ");
  if (held) return <StatusBadge tone="warning">Held by {namesOf(true)}</StatusBadge>;
  return namesOf(null) ? `Unknown: no reply from ${namesOf(null)}` : "Not held";
}

export function ClusterVersion() {
  const query = useGet(PATH);
  return (
    <Section
      title="State machine version"
      description="Hold it before an upgrade. While it is held, the nodes can go back to the previous release."
      actions={query.data && <Buttons version={query.data} />}
    >
      <Loaded query={query}>
        {(version) => (
          <DescriptionList
            items={[
              { label: "Active version", value: version.active },
              { label: "All nodes support", value: commonVersion(version) },
              { label: "Hold", value: <Hold version={version} /> },
            ]}
          />
        )}
      </Loaded>
    </Section>
  );
}
