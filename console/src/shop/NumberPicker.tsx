// Chooses a number from search results. The caller loads them, so the picker also works without a session.

import { Button, Input, Radio, SimpleGrid, Stack, Text, TextInput } from "@mantine/core";
import { Search, SearchX } from "lucide-react";
import { useState } from "react";
import { t } from "../i18n";
import { EmptyState, ErrorAlert, Loading, formatPhone } from "../kit";
import { priceText } from "./money";
import classes from "./shop.module.css";

export interface NumberOffer {
  number: string;
  setup?: string | null;
  monthly?: string | null;
  currency?: string | null;
  /** The town or region. */
  locality?: string | null;
}

/** The API's query for a search text: a prefix if it starts with + or 00, else digits anywhere in the number. */
export function numberQuery(search: string): { prefix?: string; q?: string } {
  const digits = search.replace("(0)", "").replace(/\D/g, "");
  const prefix = /^\s*\+/.test(search) ? digits : /^00(\d*)/.exec(digits)?.[1];
  if (prefix !== undefined) return prefix ? { prefix: `+${prefix}` } : {};
  // A national number's trunk prefix is not part of its E.164 form.
  const q = digits.replace(/^0/, "");
  return q ? { q } : {};
}

interface Props<Offer> {
  /** The results, or undefined while they load. */
  offers: Offer[] | undefined;
  /** The failure of the search. */
  loadError?: unknown;
  /** The currency of offers that name none. */
  currency?: string | null;
  search: string;
  onSearch: (text: string) => void;
  value: string | undefined;
  onChange: (number: string, offer: Offer) => void;
  /** The form's error for the choice. */
  error?: string;
}

const PAGE_SIZE = 8;

function OfferCard({ offer, currency }: { offer: NumberOffer; currency?: string | null }) {
  return (
    <Radio.Card value={offer.number} className={classes.choice}>
      <Radio.Indicator size="xs" />
      <div>
        <Text fw={600}>{formatPhone(offer.number)}</Text>
        <Text size="xs" c="dimmed">
          {[offer.locality, priceText(offer, offer.currency ?? currency)].filter(Boolean).join(" · ")}
        </Text>
      </div>
    </Radio.Card>
  );
}

export function NumberPicker<Offer extends NumberOffer>(props: Props<Offer>) {
  const { offers, loadError, currency, search, onSearch, value, onChange, error } = props;
  const [shown, setShown] = useState(PAGE_SIZE);
  const choose = (number: string) => {
    const offer = offers?.find((one) => one.number === number);
    if (offer) onChange(number, offer);
  };
  return (
    <Stack gap="sm">
      <TextInput
        type="search"
        label={t("Search numbers")}
        description={t("Enter a country and area code, such as +44 20, or digits that the number should contain.")}
        leftSection={<Search size={15} />}
        value={search}
        onChange={(event) => onSearch(event.currentTarget.value)}
        onKeyDown={(event) => event.key === "Enter" && event.preventDefault()}
      />
      <ErrorAlert error={loadError} />
      {!offers && !loadError && <Loading />}
      {offers?.length === 0 && (
        <EmptyState
          icon={SearchX}
          title={search ? t("No available number matches") : t("No numbers are in stock")}
          description={search ? t("Try fewer digits or another area code.") : t("Search for a country and area code.")}
        />
      )}
      {!!offers?.length && (
        <Radio.Group aria-label={t("Available numbers")} value={value ?? null} onChange={choose}>
          <SimpleGrid cols={{ base: 1, xs: 2 }} spacing="xs">
            {offers.slice(0, shown).map((offer) => (
              <OfferCard key={offer.number} offer={offer} currency={currency} />
            ))}
          </SimpleGrid>
        </Radio.Group>
      )}
      {offers && offers.length > shown && (
        <Button variant="subtle" size="xs" onClick={() => setShown(shown + 2 * PAGE_SIZE)}>
          {t("Show more numbers")}
        </Button>
      )}
      {error && <Input.Error role="alert">{error}</Input.Error>}
    </Stack>
  );
}
