import { useGet } from "../api";
import { StatusBadge } from "../kit/display";

/** The number of orders to ship, beside their menu entry. */
export default function ShipmentCount() {
  const { items = [], total } = useGet("/v1/shipments", { query: { q: "", limit: 1 } }).data ?? {};
  return items.length > 0 && <StatusBadge tone="warning">{total ?? items.length}</StatusBadge>;
}
