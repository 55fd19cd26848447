// Gives the page's tenant a block of consecutive DIDs with one destination.

import type { ReactNode } from "react";
import { type Schemas, api, useGet, useSession, useTenant } from "../../api";
import { t } from "../../i18n";
import { FieldRow, FormDialog, SelectField, TextField, toE164, useForm } from "../../kit";
import { productsOf, useCatalog } from "../../shop/catalog";
import { BoundDestination } from "./fields";

type Block = Schemas["NumberBlockBody"];

const NUMBERS_MAX = 1_000;

/** 0 unless the two numbers are the ends of a block. */
function sizeOf({ first, last }: Block): number {
  const isBlock = [first, last].every((number) => /^\+\d+$/.test(number)) && first.length === last.length;
  return isBlock ? Math.max(0, Number(last) - Number(first) + 1) : 0;
}

export default function BlockDialog({ onClose }: { onClose: () => void }): ReactNode {
  const path = { tenant: useTenant() };
  const rules = useGet("/v1/tenants/{tenant}", { path, live: false }).data?.dial_rules;
  const products = productsOf(useCatalog().data, "number").map(({ name, title }) => ({ value: name, label: title }));
  const isOperator = useSession().role === "operator";
  const blockOf = (values: Partial<Block>) =>
    ({ ...values, first: toE164(values.first ?? "", rules), last: toE164(values.last ?? "", rules) }) as Block;
  const form = useForm<Partial<Block>>({
    initial: {},
    validate: (values) => {
      const size = sizeOf(blockOf(values));
      const advice = t("Enter two whole phone numbers of equal length, for a block of up to {count, number}.", {
        count: NUMBERS_MAX,
      });
      return { last: (size === 0 || size > NUMBERS_MAX) && advice };
    },
    onSubmit: (values) => api.post("/v1/tenants/{tenant}/number-blocks", { path, body: blockOf(values) }),
    success: t("Numbers assigned"),
    onSuccess: onClose,
  });
  const count = sizeOf(blockOf(form.values));
  const submitLabel = count > 0 ? t("Assign {count, plural, one {# number} other {# numbers}}", { count }) : undefined;
  return (
    <FormDialog form={form} title={t("Assign a block")} submitLabel={submitLabel} onClose={onClose}>
      <FieldRow>
        <TextField name="first" type="tel" label={t("First number")} required data-autofocus />
        <TextField name="last" type="tel" label={t("Last number")} required />
      </FieldRow>
      <BoundDestination />
      {isOperator && products.length > 0 && (
        <SelectField
          name="product"
          label={t("Product")}
          description={t("The customer pays its monthly fee for each number.")}
          placeholder={t("Free of charge")}
          options={products}
          clearable
        />
      )}
    </FormDialog>
  );
}
