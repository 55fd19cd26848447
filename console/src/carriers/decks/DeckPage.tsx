import { Upload } from "lucide-react";
import { api, useGet, useMay } from "../../api";
import { t } from "../../i18n";
import { ConfirmButton, LinkButton, Loaded, Page, PageTabs, StatusBadge, useNavigate, useParam } from "../../kit";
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
        title={t("Delete rate deck {name}?", { name })}
        message={t("Operators can restore it and its rates from the trash. A deck that is in use cannot be deleted.")}
        success={t("Rate deck deleted")}
        onConfirm={() => api.delete("/v1/rate-decks/{key}", { path: { key: name } }).then(() => navigate(DECKS.href))}
      >
        {t("Delete")}
      </ConfirmButton>
      {mayImport && (
        <LinkButton href={`${deckPath(name)}/import`} leftSection={<Upload size={15} />}>
          {t("Import rate sheet")}
        </LinkButton>
      )}
    </>
  );
  return (
    <Page
      history={{ kind: "rate_deck", key: name }}
      title={name}
      breadcrumbs={[DECKS]}
      badge={currency && <StatusBadge>{currency}</StatusBadge>}
      description={
        markup &&
        t("The rates of {on} plus {percent}%, and this deck's own rates.", {
          on: markup.on,
          percent: Number(markup.percent),
        })
      }
      actions={actions}
    >
      <Loaded query={query}>
        {(deck) => (
          <PageTabs
            tabs={[
              { value: "rates", label: t("Rates"), content: <RateTable name={name} deck={deck} /> },
              ...(mayImport
                ? [{ value: "versions", label: t("Versions"), content: <Versions name={name} deck={deck} /> }]
                : []),
              { value: "sms", label: t("SMS prices"), content: <SmsPrices name={name} deck={deck} /> },
              { value: "settings", label: t("Settings"), content: <DeckSettings name={name} deck={deck} /> },
            ]}
          />
        )}
      </Loaded>
    </Page>
  );
}
