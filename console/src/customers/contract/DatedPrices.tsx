// The dated prices of the surrounding form's plan.

import { Divider, Text } from "@mantine/core";
import type { ReactNode } from "react";
import { t } from "../../i18n";
import { type FormErrors, TextField } from "../../kit";
import { RowsField } from "../../kit/form/RowsField";
import type { Plan } from "../account";
import { PriceInputs, priceErrors } from "./PriceInputs";

const PRICES_MAX = 64;

export function datedPriceErrors(plan: Plan): FormErrors {
  const prices = plan.prices ?? [];
  const errors: FormErrors = {};
  for (const [index, price] of prices.entries()) {
    const isRepeated = prices.findIndex(({ from }) => from === price.from) < index;
    Object.assign(errors, priceErrors(`prices.${index}`, price));
    errors[`prices.${index}.from`] = /-01$/.test(price.from)
      ? isRepeated && t("Another price has this date.")
      : t("Choose the first of a month.");
  }
  return errors;
}

/** The server takes the prices only in the order of their dates. */
export const inDateOrder = (prices: Plan["prices"]): Plan["prices"] =>
  [...(prices ?? [])].sort((a, b) => a.from.localeCompare(b.from));

export function DatedPrices({ currency }: { currency?: string }): ReactNode {
  return (
    <>
      <Divider label={t("Price changes")} labelPosition="left" />
      <Text size="sm" c="dimmed">
        {t("Each begins on the first of a month. Customers whose price changes get a notice by e-mail.")}
      </Text>
      <RowsField
        name="prices"
        label={t("Price change")}
        addLabel={t("Add price change")}
        blank={{ from: "" }}
        max={PRICES_MAX}
        fields={(path) => (
          <>
            <TextField name={`${path}.from`} type="date" label={t("First day")} max="9999-12-31" required w={160} />
            <PriceInputs {...{ path, currency }} placeholder={t("Unchanged")} />
          </>
        )}
      />
    </>
  );
}
