import { Button } from "@mantine/core";
import { useDisclosure } from "@mantine/hooks";
import { Plus, TableProperties } from "lucide-react";
import { api, useAll } from "../../api";
import { useOwnPrefix } from "../../customers/ownPrefix";
import { DataTable, FormDialog, Page, PickerField } from "../../kit";
import { formatDate, plural, useForm, useNavigate } from "../../kit";
import { May } from "../../kit/rights";
import { badName, tidyName } from "../checks";
import { NameField } from "../fields";
import { deckPath } from "../paths";
import { type Deck, useVersions } from "./rates";

const BLANK: Deck = {};

function NewDeckDialog({ onClose }: { onClose: () => void }) {
  const [navigate, prefix] = [useNavigate(), useOwnPrefix()];
  const form = useForm({
    initial: BLANK,
    validate: ({ name }) => ({ name: badName(name) }),
    onSubmit: (deck) => {
      const name = prefix + tidyName(deck.name);
      return api.create("/v1/rate-decks/{key}", { path: { key: name }, body: { ...deck, name } });
    },
    success: "Rate deck created",
    onSuccess: (deck) => navigate(deckPath(deck.name)),
  });
  return (
    <FormDialog form={form} title="Add rate deck" submitLabel="Create rate deck" onClose={onClose}>
      <NameField label="Name" required placeholder="carrier-a" data-autofocus />
      <PickerField name="currency" kind="currency" label="Currency" required />
    </FormDialog>
  );
}

function RateSource({ deck }: { deck: Deck }) {
  const { query, current } = useVersions(deck.name);
  if (current) return `${plural(current.rows, "prefix", "prefixes")}, effective ${formatDate(current.since)}`;
  return query.data && (deck.rates?.length ? plural(deck.rates.length, "prefix", "prefixes") : "None");
}

export default function DeckList() {
  const [isAdding, adding] = useDisclosure();
  const isReseller = useOwnPrefix() !== "";
  const { data: trunks = [] } = useAll("/v1/trunks", { enabled: !isReseller, live: false });
  const description = isReseller
    ? "What you charge your customers for calls."
    : "What your carriers charge you, and what you charge customers.";
  const trunksOf = (deck: Deck) => trunks.filter((trunk) => trunk.rate_deck === deck.name).map(({ name }) => name);
  const add = (
    <May to="PUT /v1/rate-decks/{key}">
      <Button leftSection={<Plus size={16} />} onClick={adding.open}>
        Add rate deck
      </Button>
    </May>
  );
  return (
    <Page title="Rate decks" description={description} actions={add}>
      <DataTable
        list="/v1/rate-decks"
        label="Rate decks"
        search="Name or currency"
        csv={["name", "currency", "markup.on", "markup.percent"]}
        live={false}
        pageSize={20}
        rowKey={(deck) => deck.name}
        rowHref={(deck) => deckPath(deck.name)}
        columns={[
          { header: "Name", sort: "name", cell: (deck) => deck.name },
          { header: "Currency", sort: "currency", cell: (deck) => deck.currency },
          { header: "Own rates", cell: (deck) => <RateSource deck={deck} /> },
          { header: "Markup", cell: ({ markup }) => markup && `${Number(markup.percent)}% on ${markup.on}` },
          !isReseller && { header: "Trunks", secondary: true, cell: (deck) => trunksOf(deck).join(", ") },
        ]}
        empty={{
          icon: TableProperties,
          title: "No rate decks yet",
          description: isReseller
            ? "Create a rate deck, and then set a markup or enter your own prices."
            : "Create a rate deck, and then import a carrier's rate sheet or enter your own prices.",
          action: add,
        }}
      />
      {isAdding && <NewDeckDialog onClose={adding.close} />}
    </Page>
  );
}
