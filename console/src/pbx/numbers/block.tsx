// The fields of a block of consecutive DIDs.

import type { ReactNode } from "react";
import { type Schemas, useGet, useSession, useTenant } from "../../api";
import { t } from "../../i18n";
import { SelectField, toE164 } from "../../kit";
import { productsOf, useCatalog } from "../../shop/catalog";

export type Block = Schemas["NumberBlockBody"];
type Ends = Pick<Block, "first" | "last">;

export const NUMBER_BLOCKS = "/v1/tenants/{tenant}/number-blocks";

const NUMBERS_MAX = 1_000;

/** 0 unless the two numbers are the ends of a block. */
export function sizeOf({ first, last }: Ends): number {
  const isBlock = [first, last].every((number) => /^\+\d+$/.test(number)) && first.length === last.length;
  return isBlock ? Math.max(0, Number(last) - Number(first) + 1) : 0;
}

export const blockError = (ends: Ends): string | false =>
  (sizeOf(ends) === 0 || sizeOf(ends) > NUMBERS_MAX) &&
  t("Enter two whole phone numbers of equal length, for a block of up to {count, number}.", { count: NUMBERS_MAX });

/** Turns the typed ends of a block into E.164. */
export function useEnds(): (typed: Partial<Ends>) => Ends {
  const rules = useGet("/v1/tenants/{tenant}", { path: { tenant: useTenant() }, live: false }).data?.dial_rules;
  return ({ first = "", last = "" }) => ({ first: toE164(first, rules), last: toE164(last, rules) });
}

export function ProductField(): ReactNode {
  const products = productsOf(useCatalog().data, "number").map(({ name, title }) => ({ value: name, label: title }));
  if (useSession().role !== "operator" || products.length === 0) return null;
  return (
    <SelectField
      name="product"
      label={t("Product")}
      description={t("The customer pays its monthly fee for each number.")}
      placeholder={t("Free of charge")}
      options={products}
      clearable
    />
  );
}
