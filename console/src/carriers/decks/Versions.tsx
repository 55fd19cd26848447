import { History } from "lucide-react";
import { type Schemas, api } from "../../api";
import { t } from "../../i18n";
import { ConfirmButton, Loaded, SimpleTable, StatusBadge, formatDateTime, formatNumber } from "../../kit";
import { type Deck, useVersions } from "./rates";

function State({ state }: { state: string }) {
  if (state === "in_force") return <StatusBadge tone="good">{t("In effect")}</StatusBadge>;
  return state === "coming" ? (
    <StatusBadge tone="info">{t("Scheduled")}</StatusBadge>
  ) : (
    <StatusBadge>{t("Superseded")}</StatusBadge>
  );
}

type Version = Schemas["RateVersionView"];

function consequence({ state, backdated_until }: Version, hasOtherRates: boolean): string {
  if (state === "coming") return t("These rates will not take effect.");
  const past = backdated_until
    ? t("Past calls get their original carrier costs back.")
    : t("Past calls keep their price.");
  if (state === "over") return past;
  return hasOtherRates
    ? t("The previous rates apply again to new calls. {past}", { past })
    : t("This deck has no other rates, so no call will have a price in it. {past}", { past });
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
        title={t("Withdraw the version of {since}?", { since: formatDateTime(since) })}
        message={consequence(version, hasOtherRates)}
        success={t("Version withdrawn")}
        onConfirm={() =>
          api.delete("/v1/rate-decks/{key}/versions/{version}", {
            path: { key: name, version: id },
            query: { force: !hasOtherRates },
          })
        }
      >
        {t("Withdraw")}
      </ConfirmButton>
    );
  };
  return (
    <Loaded query={query}>
      {({ items }) => (
        <SimpleTable
          label={t("Versions")}
          rows={items}
          rowKey={({ id }) => id}
          columns={[
            { header: t("Effective from"), cell: ({ since }) => formatDateTime(since) },
            { header: t("Status"), cell: ({ state }) => <State state={state} /> },
            { header: t("Backdated until"), cell: ({ backdated_until: until }) => until && formatDateTime(until) },
            { header: t("Prefixes"), align: "right", cell: ({ rows }) => formatNumber(rows) },
            { header: "", cell: withdraw },
          ]}
          empty={{
            icon: History,
            title: t("No imported versions"),
            description: t("Each import of a rate sheet creates a version, which you can withdraw here."),
          }}
        />
      )}
    </Loaded>
  );
}
