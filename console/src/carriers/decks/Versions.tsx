import { History } from "lucide-react";
import { type Schemas, api } from "../../api";
import { ConfirmButton, Loaded, SimpleTable, StatusBadge, formatDateTime, formatNumber } from "../../kit";
import { useVersions } from "./rates";

function State({ state }: { state: string }) {
  if (state === "in_force") return <StatusBadge tone="good">In effect</StatusBadge>;
  return state === "coming" ? <StatusBadge tone="info">Scheduled</StatusBadge> : <StatusBadge>Superseded</StatusBadge>;
}

export function Versions({ name }: { name: string }) {
  const withdraw = ({ id, since, state }: Schemas["RateVersionView"]) =>
    state !== "over" && (
      <ConfirmButton
        size="xs"
        title={`Withdraw the version of ${formatDateTime(since)}?`}
        message={
          state === "coming"
            ? "These rates will not take effect."
            : "The previous rates apply again to new calls. Calls that were already rated keep their price."
        }
        success="Version withdrawn"
        onConfirm={() => api.delete("/v1/rate-decks/{key}/versions/{version}", { path: { key: name, version: id } })}
      >
        Withdraw
      </ConfirmButton>
    );
  return (
    <Loaded query={useVersions(name).query}>
      {({ items }) => (
        <SimpleTable
          label="Versions"
          rows={items}
          rowKey={({ id }) => id}
          columns={[
            { header: "Effective from", cell: ({ since }) => formatDateTime(since) },
            { header: "Status", cell: ({ state }) => <State state={state} /> },
            { header: "Prefixes", align: "right", cell: ({ rows }) => formatNumber(rows) },
            { header: "", cell: withdraw },
          ]}
          empty={{
            icon: History,
            title: "No imported versions",
            description: "Each import of a rate sheet creates a version, which you can withdraw here.",
          }}
        />
      )}
    </Loaded>
  );
}
