import { Button } from "@mantine/core";
import { useDisclosure } from "@mantine/hooks";
import { Plus, TableProperties } from "lucide-react";
import { api, useAll } from "../../api";
import { useOwnPrefix } from "../../customers/ownPrefix";
import { t } from "../../i18n";
import { DataTable, FormDialog, Page, PickerField } from "../../kit";
import { formatDate, useForm, useNavigate } from "../../kit";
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
    success: t("Rate deck created"),
    onSuccess: (deck) => navigate(deckPath(deck.name)),
  });
  return (
    <FormDialog form={form} title={t("Add rate deck")} submitLabel={t("Create rate deck")} onClose={onClose}>
      <NameField label={t("Name")} required placeholder={t("carrier-a")} data-autofocus />
      <PickerField name="currency" kind="currency" label={t("Currency")} required />
    </FormDialog>
  );
}

function RateSource({ deck }: { deck: Deck }) {
  const { query, current } = useVersions(deck.name);
  if (current)
    return t("{count, plural, one {# prefix} other {# prefixes}}, effective {since}", {
      count: current.rows,
      since: formatDate(current.since),
    });
  return (
    query.data &&
    (deck.rates?.length
      ? t("{count, plural, one {# prefix} other {# prefixes}}", { count: deck.rates.length })
      : t("None"))
  );
}

export default function DeckList() {
  const [isAdding, adding] = useDisclosure();
  const isReseller = useOwnPrefix() !== "";
  const { data: trunks = [] } = useAll("/v1/trunks", { enabled: !isReseller, live: false });
  const description = isReseller
    ? t("What you charge your customers for calls.")
    : t("What your carriers charge you, and what you charge customers.");
  const trunksOf = (deck: Deck) => trunks.filter((trunk) => trunk.rate_deck === deck.name).map(({ name }) => name);
  const add = (
    <May to="PUT /v1/rate-decks/{key}">
      <Button leftSection={<Plus size={16} />} onClick={adding.open}>
        {t("Add rate deck")}
      </Button>
    </May>
  );
  return (
    <Page title={t("Rate decks")} description={description} actions={add}>
      <DataTable
        list="/v1/rate-decks"
        label={t("Rate decks")}
        search={t("Name or currency")}
        csv={["name", "currency", "markup.on", "markup.percent"]}
        live={false}
        pageSize={20}
        rowKey={(deck) => deck.name}
        rowHref={(deck) => deckPath(deck.name)}
        columns={[
          { header: t("Name"), sort: "name", cell: (deck) => deck.name },
          { header: t("Currency"), sort: "currency", cell: (deck) => deck.currency },
          { header: t("Own rates"), cell: (deck) => <RateSource deck={deck} /> },
          {
            header: t("Markup"),
            cell: ({ markup }) => markup && t("{percent}% on {on}", { percent: Number(markup.percent), on: markup.on }),
          },
          !isReseller && { header: t("Trunks"), secondary: true, cell: (deck) => trunksOf(deck).join(", ") },
        ]}
        empty={{
          icon: TableProperties,
          title: t("No rate decks yet"),
          description: isReseller
            ? t("Create a rate deck, and then set a markup or enter your own prices.")
            : t("Create a rate deck, and then import a carrier's rate sheet or enter your own prices."),
          action: add,
        }}
      />
      {isAdding && <NewDeckDialog onClose={adding.close} />}
    </Page>
  );
}
