import { type Schemas, useGet, useMay, useTenant } from "../api";

export type Catalog = Schemas["CatalogView"];
export type Product = Schemas["CatalogProductView"];

const CATALOG = "/v1/tenants/{tenant}/catalog";
const SUBSCRIPTIONS = "/v1/tenants/{tenant}/subscriptions";

/** The page's tenant's catalogue. It stays undefined for a role that may not read it. */
export function useCatalog() {
  return useGet(CATALOG, { path: { tenant: useTenant() }, enabled: useMay()(`GET ${CATALOG}`) });
}

export function useSubscriptions() {
  return useGet(SUBSCRIPTIONS, { path: { tenant: useTenant() }, enabled: useMay()(`GET ${SUBSCRIPTIONS}`) });
}

export const productsOf = (catalog: Catalog | undefined, kind: Product["kind"]) =>
  catalog?.products.filter((product) => product.kind === kind) ?? [];

/** Whether the tenant has an account, and numbers have a price in its currency. */
export const sellsNumbers = (catalog?: Catalog) =>
  Boolean(catalog?.available_credit) && productsOf(catalog, "number").length > 0;
