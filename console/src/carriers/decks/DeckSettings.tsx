import { Box } from "@mantine/core";
import { api } from "../../api";
import { t } from "../../i18n";
import { FieldRow, Form, HoursField, MoneyField, PickerField, Section } from "../../kit";
import { SwitchField, TagsField, TextField, useForm } from "../../kit";
import { latestAhead } from "../../kit/form/localTime";
import { PriceChanges, inTimeOrder, priceChangeErrors } from "./PriceChanges";
import type { Deck } from "./rates";

function toBody(deck: Deck): Deck {
  const hasPeak = deck.peak?.open?.length || deck.peak?.holidays?.length;
  const [markup, peak] = [deck.markup?.on ? deck.markup : undefined, hasPeak ? deck.peak : undefined];
  return { ...deck, markup, peak, price_changes: inTimeOrder(deck.price_changes) };
}

/** A price change that the user has just entered shows its effect only from its day on. */
function startOf(edited: Deck, saved: Deck): string | undefined {
  const isSaved = (change: object) => saved.price_changes?.some((other) => other === change);
  return latestAhead((edited.price_changes ?? []).filter((change) => !isSaved(change)).map(({ from }) => from));
}

export function DeckSettings({ name, deck }: { name: string; deck: Deck }) {
  const form = useForm({
    initial: deck,
    draft: `rate-deck/${name}`,
    validate: ({ markup, price_changes }) => ({
      ...priceChangeErrors({ price_changes }),
      "markup.percent": !!markup?.on && !/^\d+(\.\d+)?$/.test(markup.percent) && t("Enter a percentage such as 20."),
    }),
    onSubmit: (edited) => api.put("/v1/rate-decks/{key}", { path: { key: name }, body: toBody(edited) }),
    effect: (edited) => ({ url: `/v1/rate-decks/${name}`, body: toBody(edited), at: startOf(edited, deck) }),
    success: t("Rate deck saved"),
  });
  return (
    <Box maw={820}>
      <Form needs="PUT /v1/rate-decks/{key}" form={form}>
        <Section title={t("Pricing")}>
          <FieldRow>
            <PickerField
              name="currency"
              kind="currency"
              label={t("Currency")}
              required
              description={t("Prices are not converted.")}
            />
            <MoneyField
              name="stream_per_minute"
              label={t("Audio streams, per minute")}
              currency={form.values.currency}
              description={t("For voice agents and listeners.")}
            />
          </FieldRow>
          <SwitchField
            name="below_cost"
            label={t("Allow calls below cost")}
            description={t("Customers on this deck may call a number even if every carrier costs more than they pay.")}
          />
        </Section>
        <Section
          title={t("Markup")}
          description={t("Prices numbers from another deck, such as a carrier's, plus a percentage.")}
        >
          <FieldRow>
            <PickerField
              name="markup.on"
              kind="rateDeck"
              label={t("Base rate deck")}
              description={t("It can have a markup itself, up to four in a row.")}
              placeholder={t("None")}
            />
            {form.values.markup?.on && (
              <TextField name="markup.percent" label={t("Percentage")} required inputMode="decimal" rightSection="%" />
            )}
          </FieldRow>
        </Section>
        <PriceChanges />
        <Section title={t("Peak hours")} description={t("Outside these hours, a rate's off-peak price applies.")}>
          <HoursField name="peak.open" label={t("Hours")} description={t("In the calling customer's time zone.")} />
          <TagsField
            name="peak.holidays"
            label={t("Holidays")}
            description={t("A date such as 2030-04-19, or 12-25 every year.")}
          />
        </Section>
      </Form>
    </Box>
  );
}
