// One customer's prices for certain destinations. All its other prices stay those of its rate deck.

import { Alert, Modal, Stack, Text } from "@mantine/core";
import type { ReactNode } from "react";
import { isNotFound, useGet } from "../../api";
import { formatPrice } from "../../carriers/decks/rates";
import { destinationOf } from "../../carriers/destination";
import { t } from "../../i18n";
import { ConfirmButton, ErrorAlert, Loading, SimpleTable } from "../../kit";
import { EffectPreview } from "../../kit/form/EffectSlot";
import { labelOf } from "../../kit/names";
import { Detail } from "../../shop/Detail";
import type { Customer } from "../account";
import { type SpecialDeck, saveRates, triedRates, useSpecialDeck } from "./deck";
import { PriceForm } from "./PriceForm";
import { type SpecialPrice, prefixesOf, ratesAfterRemoval, specialPricesOf } from "./rates";

function destination({ prefix, rates }: SpecialPrice): ReactNode {
  const count = prefixesOf(rates).length - 1;
  const longer = count > 0 && t("Also for {count, plural, one {# longer prefix} other {# longer prefixes}}", { count });
  return (
    <>
      {prefix}
      <Detail>{[destinationOf(prefix), longer].filter(Boolean).join(" · ")}</Detail>
    </>
  );
}

function PriceList({ special }: { special: SpecialDeck }): ReactNode {
  const prices = specialPricesOf(special.deck.rates);
  const remove = (one: SpecialPrice) => {
    const rates = ratesAfterRemoval(prices, one);
    return (
      <ConfirmButton
        size="xs"
        aria-label={t("Remove {name}", { name: one.prefix })}
        title={t("Remove the special price for {prefix}?", { prefix: one.prefix })}
        message={<EffectPreview write={triedRates(special, rates)} />}
        success={t("Special price removed")}
        onConfirm={() => saveRates(special, rates)}
      >
        {t("Remove")}
      </ConfirmButton>
    );
  };
  if (prices.length === 0) return null;
  return (
    <SimpleTable
      label={t("Special prices")}
      rows={prices}
      rowKey={({ prefix }) => prefix}
      columns={[
        { header: t("Prefix"), cell: destination },
        {
          header: t("Price per minute"),
          cell: ({ price }) => (price ? formatPrice(price, special.deck.currency) : t("Barred")),
        },
        { header: t("Actions"), align: "right", cell: remove },
      ]}
    />
  );
}

function Content({ customer, onClose }: Props): ReactNode {
  const { special, isImported, error } = useSpecialDeck(customer);
  // A reseller cannot read the provider's decks, so it could not keep their increments and fees.
  const base = useGet("/v1/rate-decks/{key}", { path: { key: special?.base ?? "" }, enabled: !!special, live: false });
  if (isNotFound(base.error) || (isNotFound(error) && !special))
    return <Alert>{t("Special prices build on a rate deck of your own. Give the customer one first.")}</Alert>;
  if (!special) return error ? <ErrorAlert error={error} /> : <Loading />;
  const deck = special.deck.name;
  if (isImported) return <Alert>{t("{deck} has an imported rate sheet. Change the prices there.", { deck })}</Alert>;
  return (
    <Stack>
      <Text size="sm">{t("All other prices stay those of the rate deck {deck}.", { deck: special.base })}</Text>
      <PriceList special={special} />
      <PriceForm special={special} onClose={onClose} />
    </Stack>
  );
}

interface Props {
  customer: Customer;
  onClose: () => void;
}

export default function SpecialPrices(props: Props): ReactNode {
  const title = t("Special prices of {name}", { name: labelOf(props.customer) });
  return (
    <Modal opened size="lg" title={title} closeOnClickOutside={false} closeOnEscape={false} onClose={props.onClose}>
      <Content {...props} />
    </Modal>
  );
}
