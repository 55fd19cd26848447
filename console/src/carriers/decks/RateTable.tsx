import { Alert, Button, Group } from "@mantine/core";
import { CalendarClock, Plus, TableProperties } from "lucide-react";
import { useState } from "react";
import { useAllows } from "../../api";
import { t } from "../../i18n";
import { type Column, DataTable, formatDateTime, useUrlState } from "../../kit";
import { destinationOf } from "../destination";
import { PriceLookup } from "./PriceLookup";
import { RateDialog } from "./RateDialog";
import { CLASSES, type Deck, type Rate, describeConditions, formatFee, formatPrice, keyOf, useVersions } from "./rates";

const columns = (currency?: string): Column<Rate>[] => [
  { header: t("Prefix"), cell: (rate) => rate.prefix },
  { header: t("Destination"), cell: (rate) => rate.name ?? destinationOf(rate.prefix) },
  { header: t("Calls"), cell: (rate) => describeConditions(rate) || t("All") },
  { header: t("Class"), secondary: true, cell: (rate) => rate.class && CLASSES[rate.class] },
  {
    header: t("Per minute"),
    align: "right",
    cell: (rate) => (rate.barred ? t("Barred") : formatPrice(rate.per_minute, currency)),
  },
  { header: t("Off-peak"), align: "right", secondary: true, cell: (rate) => formatPrice(rate.off_peak, currency) },
  { header: t("Connection fee"), align: "right", secondary: true, cell: (rate) => formatFee(rate.connect, currency) },
  { header: t("Minimum"), align: "right", secondary: true, cell: (rate) => formatFee(rate.minimum, currency) },
  { header: t("Increments"), align: "right", cell: (rate) => rate.increments },
];

export function RateTable({ name, deck }: { name: string; deck: Deck }) {
  const { query, current } = useVersions(name);
  const [editing, setEditing] = useState<{ rate?: Rate }>();
  const [at, setAt] = useUrlState("at");
  const next = query.data?.items.findLast(({ state }) => state === "coming");
  // While an imported version is in effect, the deck's own rates price no call.
  const isEditable = useAllows("PUT /v1/rate-decks/{key}") && query.isSuccess && !current && !at;
  const versions = (query.data?.items ?? []).map(({ since }) => ({ value: since, label: formatDateTime(since) }));
  const add = isEditable && (
    <Button variant="default" leftSection={<Plus size={15} />} onClick={() => setEditing({})}>
      {t("Add rate")}
    </Button>
  );
  return (
    <>
      {next && !at && (
        <Alert role="note" icon={<CalendarClock size={18} />}>
          <Group justify="space-between" gap="xs">
            {t("A version with {count, plural, one {# prefix} other {# prefixes}} replaces these rates on {since}.", {
              count: next.rows,
              since: formatDateTime(next.since),
            })}
            <Button size="compact-sm" variant="default" onClick={() => setAt(next.since)}>
              {t("Show its rates")}
            </Button>
          </Group>
        </Alert>
      )}
      <PriceLookup name={name} currency={deck.currency} />
      <DataTable
        key={current?.id}
        list="/v1/rate-decks/{key}/rates"
        path={{ key: name }}
        label={t("Rates")}
        search={t("Prefix, such as +4420")}
        filters={
          versions.length > 0 ? [{ field: "at", label: t("Version"), options: versions, isParameter: true }] : []
        }
        toolbar={add}
        live={false}
        columns={columns(deck.currency)}
        rowKey={keyOf}
        onRowClick={isEditable ? (rate) => setEditing({ rate }) : undefined}
        empty={{
          icon: TableProperties,
          title: t("No rates yet"),
          description: t("Import a rate sheet, or add rates one by one. A number without a rate cannot be called."),
        }}
      />
      {editing && <RateDialog name={name} deck={deck} rate={editing.rate} onClose={() => setEditing(undefined)} />}
    </>
  );
}
