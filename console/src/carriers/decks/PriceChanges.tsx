// The dated changes of all call prices of the surrounding form's rate deck.

import type { ReactNode } from "react";
import { t } from "../../i18n";
import { type FormErrors, Section, TextField } from "../../kit";
import { RowsField } from "../../kit/form/RowsField";
import { TimeField } from "../../kit/form/TimeField";
import type { Deck } from "./rates";

const CHANGES_MAX = 64;

export const priceChangeErrors = ({ price_changes: changes }: Deck): FormErrors =>
  Object.fromEntries(
    (changes ?? []).map(({ percent }, index) => [
      `price_changes.${index}.percent`,
      !/^-?\d+(\.\d+)?$/.test(percent) && t("Enter a percentage such as 5, or -5 for lower prices."),
    ]),
  );

export const inTimeOrder = (changes: Deck["price_changes"]): Deck["price_changes"] =>
  changes && [...changes].sort((a, b) => Date.parse(a.from) - Date.parse(b.from));

export function PriceChanges(): ReactNode {
  return (
    <Section
      title={t("Price changes")}
      description={t(
        "Each changes all call prices from a day on, also in the decks that are built on this one. " +
          "The customers get a notice by e-mail.",
      )}
    >
      <RowsField
        name="price_changes"
        label={t("Price change")}
        addLabel={t("Add price change")}
        blank={{}}
        max={CHANGES_MAX}
        fields={(path) => (
          <>
            <TimeField name={`${path}.from`} isDay label={t("First day")} required />
            <TextField name={`${path}.percent`} label={t("Percentage")} required rightSection="%" w={130} />
          </>
        )}
      />
    </Section>
  );
}
