// Adds a special price, or changes that of the same prefix.

import { Text } from "@mantine/core";
import { useDebouncedValue } from "@mantine/hooks";
import { queryOptions, useQuery } from "@tanstack/react-query";
import type { ReactNode } from "react";
import { api, queryClient, useMay } from "../../api";
import { badAmount, tidyPrefix } from "../../carriers/checks";
import { t } from "../../i18n";
import { ErrorAlert, FieldRow, Form, MoneyField, TextField, useForm } from "../../kit";
import { Coverage } from "./Coverage";
import { type SpecialDeck, saveRates, triedRates } from "./deck";
import { type BaseRates, appliesToAll, ratesWith, replaceable, specialPricesOf } from "./rates";

const RATES = "/v1/rate-decks/{key}/rates";
const LONGER_MAX = 1_000;

type Found = BaseRates & { isTooWide: boolean };

interface Values {
  prefix?: string;
  price?: string;
  coversLonger: boolean;
}

const isPrefix = (text: string) => /^\+[1-9]\d{0,14}$/.test(text);

const baseRates = (key: string, prefix: string) =>
  queryOptions({
    queryKey: [RATES, key, prefix],
    queryFn: async (): Promise<Found> => {
      const [matching, under] = await Promise.all([
        api.get(RATES, { path: { key }, query: { number: prefix } }),
        api.get(RATES, { path: { key }, query: { q: prefix, limit: LONGER_MAX } }),
      ]);
      const isTooWide = Boolean(under.next_cursor);
      const longer = isTooWide ? [] : under.items.filter((rate) => rate.prefix.length > prefix.length);
      return { matching: matching.items, longer, isTooWide };
    },
  });

export function PriceForm({ special, onClose }: { special: SpecialDeck; onClose: () => void }): ReactNode {
  const { base, deck } = special;
  const [prices, mayApply] = [specialPricesOf(deck.rates), useMay()("POST /v1/config")];
  const ratesOf = ({ prefix = "", price, coversLonger }: Values, found?: Found) => {
    if (!found || !price) throw new Error(t("Enter a price."));
    if (found.matching.some((rate) => rate.barred && appliesToAll(rate)))
      throw new Error(t("{deck} bars these numbers. A special price does not lift that.", { deck: base }));
    return ratesWith(prices, tidyPrefix(prefix), price, coversLonger ? found : { ...found, longer: [] });
  };
  const queryOf = ({ prefix = "" }: Values) => baseRates(base, tidyPrefix(prefix));
  const form = useForm<Values>({
    initial: { coversLonger: true },
    validate: ({ prefix = "", price }) => ({
      prefix: !isPrefix(tidyPrefix(prefix)) && t("Enter + and digits, such as +447."),
      price: badAmount(price),
    }),
    onSubmit: async (values) =>
      saveRates(special, ratesOf(values, await queryClient.fetchQuery(queryOf(values))), mayApply),
    effect: (values) => triedRates(special, ratesOf(values, queryClient.getQueryData(queryOf(values).queryKey))),
    success: t("Special price saved"),
    onSuccess: onClose,
  });
  const { price, coversLonger } = form.values;
  const prefix = tidyPrefix(form.values.prefix ?? "");
  const [settled] = useDebouncedValue(prefix, 250);
  const { data: found, error } = useQuery({ ...queryOf(form.values), enabled: isPrefix(prefix) && settled === prefix });
  // Without the base deck's rates, the form could save before it has shown the effect.
  const isWaiting = isPrefix(prefix) && !found && !error;
  return (
    <Form form={form} submitLabel={t("Save special price")} isWaiting={isWaiting} onCancel={onClose}>
      <FieldRow>
        <TextField name="prefix" label={t("Prefix")} placeholder="+447" inputMode="tel" required data-autofocus />
        <MoneyField name="price" label={t("Price per minute")} currency={deck.currency} required />
      </FieldRow>
      <ErrorAlert error={error} />
      {found && (
        <Coverage
          {...{ prefix, coversLonger }}
          price={badAmount(price) ? undefined : price}
          currency={deck.currency}
          base={found}
          replaced={replaceable(found.longer, prefix, prices)}
          isTooWide={found.isTooWide}
        />
      )}
      <Text size="xs" c="dimmed">
        {t(
          "A special price applies at all hours, and does not follow changes of {deck}. A longer prefix that is " +
            "added there later has its usual price.",
          { deck: base },
        )}
      </Text>
    </Form>
  );
}
