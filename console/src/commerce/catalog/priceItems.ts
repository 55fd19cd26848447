// Plans and products as the rows of a reseller's price list.

import type { Schemas } from "../../api";
import { t } from "../../i18n";
import { PRODUCT_KINDS } from "./ProductFields";

type OwnPrice = Schemas["ResalePrice"];

export interface Fee {
  field: "setup" | "monthly" | "porting" | "per_extension";
  label: string;
  list: string;
  /** The amount that the reseller pays the provider. */
  cost: string;
  own?: string;
}

export interface Item {
  kind: "plan" | "product";
  name: string;
  title: string;
  type: string;
  fees: Fee[];
}

const fee = (field: Fee["field"], label: string, list = "0.00", cost?: string | null): Fee => ({
  field,
  label,
  list,
  cost: cost ?? list,
});

function withOwnPrices(item: Item, prices: OwnPrice[]): Item {
  const own = prices.find(({ name, kind = "product" }) => name === item.name && kind === item.kind);
  return { ...item, fees: item.fees.map((one) => ({ ...one, own: own?.[one.field] ?? undefined })) };
}

export function planItem({ name = "", title, ...plan }: Schemas["Plan"], prices: OwnPrice[]): Item {
  const fees = [
    fee("monthly", t("Monthly fee"), plan.monthly, plan.reseller_monthly ?? "0"),
    fee("per_extension", t("Price per further extension"), plan.per_extension, plan.reseller_per_extension ?? "0"),
  ];
  return withOwnPrices({ kind: "plan", name, title: title || name, type: t("Plan"), fees }, prices);
}

export function productItem(product: Schemas["CatalogProductView"], prices: OwnPrice[]): Item {
  const { name, title, kind } = product;
  const fees = [
    fee("setup", kind === "hardware" ? t("Price") : t("Set-up fee"), product.setup, product.reseller_setup),
  ];
  if (kind !== "hardware") fees.push(fee("monthly", t("Monthly fee"), product.monthly, product.reseller_monthly));
  if (kind === "number") fees.push(fee("porting", t("Porting fee"), product.porting));
  return withOwnPrices({ kind: "product", name, title, type: PRODUCT_KINDS[kind], fees }, prices);
}
