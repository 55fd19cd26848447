// Survival mode: its setting, each node's part in it, and the release of a lost node's allowances.

import { type Schemas, api, useGet } from "../../api";
import { ConfirmButton, DescriptionList, Loaded, Section, SimpleTable, StatusBadge, type Tone } from "../../kit";
import { formatAmount, formatNumber, humanize, plural } from "../../kit";

type Node = Schemas["NodeSurvivalView"];
const PATH = "/v1/cluster/survival";

const TONES: Record<string, Tone> = { active: "warning", unreachable: "bad" };

const isLost = ({ state }: Node) => state === "unreachable" || state === "removed";

/** A lost node has not reported its counts. */
const count = (node: Node, value: number) => formatNumber(isLost(node) ? null : value);

const allowancesOf = ({ allowances }: Node) =>
  allowances.map((sum) => `${formatAmount(sum.amount, sum.currency)} (${plural(sum.tenants, "customer")})`).join(", ");

function Toggle({ enabled, hasQuorum }: { enabled: boolean; hasQuorum: boolean }) {
  return (
    <ConfirmButton
      size="xs"
      danger={false}
      disabled={!hasQuorum}
      title={`Turn survival mode ${enabled ? "off" : "on"}?`}
      message={
        enabled
          ? "A node without a quorum then takes only emergency calls and their callbacks. The allowances are returned."
          : "Each node reserves the customers' survival allowances. They cannot spend that credit on other calls."
      }
      success={`Survival mode is ${enabled ? "off" : "on"}`}
      onConfirm={() => api.post(PATH, { body: { enabled: !enabled } })}
    >
      {enabled ? "Turn off" : "Turn on"}
    </ConfirmButton>
  );
}

function Release({ node }: { node: Node }) {
  return (
    <ConfirmButton
      size="xs"
      title={`Release the allowances of ${node.name}?`}
      message={
        <>
          Its customers can spend that credit again: {allowancesOf(node)}.{" "}
          <b>If the node has connected calls alone, or still does, their balances can be overspent by as much.</b>{" "}
          Make sure that it stays off. If its disk is readable, salvage it instead, which also bills those calls.
        </>
      }
      success={`The allowances of ${node.name} are released`}
      // A new member may have the name of a former one.
      onConfirm={() => api.post(`${PATH}/release`, { body: { node: node.id } })}
    >
      Release
    </ConfirmButton>
  );
}

export function SurvivalMode({ hasQuorum }: { hasQuorum: boolean }) {
  const query = useGet(PATH, { every: 2_000 });
  const mayRelease = (node: Node) => hasQuorum && isLost(node) && node.allowances.length > 0;
  return (
    <Section
      title="Survival mode"
      description="A node without a quorum keeps connecting calls, and pays for them from reserved allowances."
      actions={query.data && <Toggle enabled={query.data.enabled} hasQuorum={hasQuorum} />}
    >
      <Loaded query={query}>
        {({ enabled, nodes }) => (
          <>
            <DescriptionList items={[{ label: "Setting", value: enabled ? "On" : "Off" }]} />
            <SimpleTable
              label="Survival mode by node"
              rows={nodes}
              rowKey={({ id }) => id}
              columns={[
                { header: "Node", cell: ({ name }) => name },
                {
                  header: "State",
                  cell: ({ state }) => <StatusBadge tone={TONES[state]}>{humanize(state)}</StatusBadge>,
                },
                { header: "Calls in the mode", align: "right", cell: (node) => count(node, node.calls) },
                { header: "Waiting CDRs", align: "right", cell: (node) => count(node, node.waiting_cdrs) },
                { header: "Allowances", cell: (node) => allowancesOf(node) || "None" },
                { header: "", align: "right", cell: (node) => mayRelease(node) && <Release node={node} /> },
              ]}
            />
          </>
        )}
      </Loaded>
    </Section>
  );
}
