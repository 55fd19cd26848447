import { Button } from "@mantine/core";
import { Upload } from "lucide-react";
import { Link } from "wouter";
import { api, useGet, useMay } from "../../api";
import { ConfirmButton, Loaded, Page, PageTabs, StatusBadge, useNavigate, useParam } from "../../kit";
import { SmsPrices } from "../../sms/SmsPrices";
import { DECKS, deckPath } from "../paths";
import { DeckSettings } from "./DeckSettings";
import { RateTable } from "./RateTable";
import { Versions } from "./Versions";

export default function DeckPage() {
  const name = useParam("name");
  const navigate = useNavigate();
  const mayImport = useMay()("POST /v1/rate-decks/{key}/versions");
  const query = useGet("/v1/rate-decks/{key}", { path: { key: name } });
  const { currency, markup } = query.data ?? {};
  const actions = query.data && (
    <>
      <ConfirmButton
        needs="DELETE /v1/rate-decks/{key}"
        title={`Delete rate deck ${name}?`}
        message="Operators can restore it and its rates from the trash. A deck that is in use cannot be deleted."
        success="Rate deck deleted"
        onConfirm={() => api.delete("/v1/rate-decks/{key}", { path: { key: name } }).then(() => navigate(DECKS.href))}
      >
        Delete
      </ConfirmButton>
      {mayImport && (
        <Button component={Link} href={`${deckPath(name)}/import`} leftSection={<Upload size={15} />}>
          Import rate sheet
        </Button>
      )}
    </>
  );
  return (
    <Page
      history={{ kind: "rate_deck", key: name }}
      title={name}
      breadcrumbs={[DECKS]}
      badge={currency && <StatusBadge>{currency}</StatusBadge>}
      description={markup && `The rates of ${markup.on} plus ${Number(markup.percent)}%, and this deck's own rates.`}
      actions={actions}
    >
      <Loaded query={query}>
        {(deck) => (
          <PageTabs
            tabs={[
              { value: "rates", label: "Rates", content: <RateTable name={name} deck={deck} /> },
              ...(mayImport
                ? [{ value: "versions", label: "Versions", content: <Versions name={name} deck={deck} /> }]
                : []),
              { value: "sms", label: "SMS prices", content: <SmsPrices name={name} deck={deck} /> },
              { value: "settings", label: "Settings", content: <DeckSettings name={name} deck={deck} /> },
            ]}
          />
        )}
      </Loaded>
    </Page>
  );
}
