import { type Schemas, api } from "../../api";
import { refresh } from "../../api/cache";

/** Orders one item. A refusal reloads the page's data, because it means that the credit or the stock has changed. */
export async function placeOrder(tenant: string, item: Schemas["OrderItemBody"], address?: Schemas["PostalAddress"]) {
  const body = { items: [item], delivery_address: address };
  try {
    return await api.post("/v1/tenants/{tenant}/orders", { path: { tenant }, body });
  } catch (error) {
    void refresh();
    throw error;
  }
}
