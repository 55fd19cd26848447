import { ShoppingBag } from "lucide-react";
import { api } from "../../api";
import { amountErrors, nameError } from "../../customers/account";
import { FEATURES } from "../../customers/planFeatures";
import { StatusBadge, formatMoney, formatNumber } from "../../kit";
import { modelKey, modelLabel } from "../../pbx/phones/models";
import { Detail } from "../../shop/Detail";
import { advanceTextOf } from "../../shop/terms";
import { ResourceTable } from "../../system/ResourceTable";
import { SetupSteps } from "../SetupSteps";
import { labelOf, prefixesError } from "../fields";
import { PRODUCT_KINDS, type Product, ProductFields } from "./ProductFields";

const PATH = "/v1/products/{key}";

function contentsOf({ kind, prefixes, features = [], recording, vendor, model }: Product): string {
  if (kind === "hardware") return modelLabel(vendor, model);
  if (kind !== "addon") return prefixes?.join(", ") || "All numbers";
  return [...features.map((one) => labelOf(FEATURES, one)), recording && "Call recording"].filter(Boolean).join(", ");
}

function monthlyOf(product: Product) {
  const { kind, monthly = "0", currency, per_extension: isPerExtension } = product;
  if (kind === "hardware") return "";
  return (
    <>
      {formatMoney(monthly, currency) + (isPerExtension ? " per extension" : "")}
      <Detail>{advanceTextOf(product)}</Detail>
    </>
  );
}

function Status({ product: { hidden, kind, in_stock: stock } }: { product: Product }) {
  if (hidden) return <StatusBadge>Not on sale</StatusBadge>;
  if (kind !== "hardware") return <StatusBadge tone="good">On sale</StatusBadge>;
  if (!stock) return <StatusBadge tone="warning">Out of stock</StatusBadge>;
  return <StatusBadge tone="good">{formatNumber(stock)} in stock</StatusBadge>;
}

export default function Products() {
  return (
    <ResourceTable<Product>
      isPage
      list="/v1/products"
      label="Products"
      noun="product"
      description="A customer can order the numbers, add-ons and handsets that are priced in its currency."
      icon={ShoppingBag}
      keyOf={(product) => product.name}
      labelOf={({ name = "", title }) => title || name}
      columns={[
        { header: "Product", sort: "name", cell: (product) => product.title || product.name },
        { header: "Type", sort: "kind", cell: ({ kind = "number" }) => PRODUCT_KINDS[kind] },
        { header: "Covers", secondary: true, cell: contentsOf },
        { header: "Once", align: "right", cell: ({ setup = "0", currency }) => formatMoney(setup, currency) },
        { header: "Monthly", align: "right", cell: monthlyOf },
        { header: "Status", cell: (product) => <Status product={product} /> },
      ]}
      blank={{ kind: "number" }}
      validate={(product, saved) => ({
        name: !saved && nameError(product.name),
        prefixes: prefixesError(product.prefixes),
        ...amountErrors(product, "setup", "monthly", "porting", "reseller_setup", "reseller_monthly"),
      })}
      save={(product, isNew) => {
        const body = { ...product, model: product.model && modelKey(product.model) };
        return (isNew ? api.create : api.put)(PATH, { path: { key: product.name ?? "" }, body });
      }}
      remove={(key) => api.delete(PATH, { path: { key } })}
      absence="Start with a product of the type Number. Customers can order only numbers that a product prices."
      removal="A product that is in use cannot be deleted. To take it out of the shop, edit it and stop selling it."
      fields={(_, isNew, form) => <ProductFields form={form} isNew={isNew} />}
    >
      <SetupSteps />
    </ResourceTable>
  );
}
