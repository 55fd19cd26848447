// The consequences of forced quorums and restores: a copy that holds back, lost nodes, and lost records.

import { Alert, List, Stack } from "@mantine/core";
import { TriangleAlert } from "lucide-react";
import { type Schemas, api } from "../../api";
import { ConfirmButton, Section, SimpleTable, StatusBadge } from "../../kit";
import { May } from "../../kit/rights";

type Recovery = Schemas["RecoveryView"];

export function RestoredCopy({ restore }: { restore: Recovery["restore"] }) {
  if (!restore || restore.state === "in_service") return null;
  const isDrill = restore.state === "drill";
  return (
    <Alert
      color="yellow"
      icon={<TriangleAlert size={18} />}
      title={isDrill ? "This cluster is a restore drill" : "This restored copy holds back"}
    >
      <Stack gap="sm" align="flex-start">
        {isDrill
          ? "It uses no trunk, and sends no mail, webhook, feed or payment."
          : "Its original was running when it started. It passes only emergency calls and alerts."}
        <May to="POST /v1/cluster/drill/end">
          <ConfirmButton
            size="xs"
            title="Put this copy into service?"
            message={
              <>
                It registers the trunks, and starts its mail, webhooks, feeds and payments. This cannot be undone.{" "}
                <b>Stop the original cluster first, or this copy takes its inbound calls.</b>
              </>
            }
            success="The copy is in service"
            onConfirm={() => api.post("/v1/cluster/drill/end")}
          >
            Put into service
          </ConfirmButton>
        </May>
      </Stack>
    </Alert>
  );
}

export function Losses({ recovery: { lost_nodes, lost_records } }: { recovery: Recovery }) {
  return (
    <>
      {lost_nodes.length > 0 && (
        <Section
          title="Lost nodes"
          description="A forced quorum has left these nodes behind. Run tandem salvage on a disk before you wipe it."
        >
          <SimpleTable
            label="Lost nodes"
            rows={lost_nodes}
            rowKey={({ id }) => id}
            columns={[
              { header: "Node", cell: ({ name }) => name },
              {
                header: "Writes that the cluster lacks",
                cell: ({ needs_salvage }) =>
                  needs_salvage ? <StatusBadge tone="bad">Needs a salvage</StatusBadge> : "None known",
              },
            ]}
          />
        </Section>
      )}
      {lost_records.length > 0 && (
        <Section title="Lost history" description="A recovery has given up these records. The balances include them.">
          <List size="sm">
            {lost_records.map(({ description }) => (
              <List.Item key={description}>{description}</List.Item>
            ))}
          </List>
        </Section>
      )}
    </>
  );
}
