import { History } from "lucide-react";
import { type Schemas, api } from "../../api";
import { ConfirmButton, Loaded, SimpleTable, StatusBadge, formatDateTime, formatNumber } from "../../kit";
import { type Deck, useVersions } from "./rates";

function State({ state }: { state: string }) {
  if (state === "in_force") return <StatusBadge tone="good">In effect</StatusBadge>;
  return state === "coming" ? <StatusBadge tone="info">Scheduled</StatusBadge> : <StatusBadge>Superseded</StatusBadge>;
}

type Version = Schemas["RateVersionView"];

function consequence({ state, backdated_until }: Version, hasOtherRates: boolean): string {
  if (state === "coming") return "These rates will not take effect.";
  const past = backdated_until ? "Past calls get their original carrier costs back." : "Past calls keep their price.";
  if (state === "over") return past;
  return hasOtherRates
    ? `The previous rates apply again to new calls. ${past}`
    : `This deck has no other rates, so no call will have a price in it. ${past}`;
}

export function Versions({ name, deck }: { name: string; deck: Deck }) {
  const { query } = useVersions(name);
  const hasOtherRates = !!(deck.rates?.length || deck.markup || query.data?.items.some((one) => one.state === "over"));
  const withdraw = (version: Version) => {
    const { id, since, state, backdated_until } = version;
    if (state === "over" && !backdated_until) return null;
    return (
      <ConfirmButton
        needs="DELETE /v1/rate-decks/{key}/versions/{version}"
        size="xs"
        title={`Withdraw the version of ${formatDateTime(since)}?`}
        message={consequence(version, hasOtherRates)}
        success="Version withdrawn"
        onConfirm={() =>
          api.delete("/v1/rate-decks/{key}/versions/{version}", {
            path: { key: name, version: id },
            query: { force: !hasOtherRates },
          })
        }
      >
        Withdraw
      </ConfirmButton>
    );
  };
  return (
    <Loaded query={query}>
      {({ items }) => (
        <SimpleTable
          label="Versions"
          rows={items}
          rowKey={({ id }) => id}
          columns={[
            { header: "Effective from", cell: ({ since }) => formatDateTime(since) },
            { header: "Status", cell: ({ state }) => <State state={state} /> },
            { header: "Backdated until", cell: ({ backdated_until: until }) => until && formatDateTime(until) },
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
