import { StatusBadge } from "../kit/display";
import { useTopAlerts } from "./alerts";

/** The number of alerts, beside their menu entry. */
export default function AlertCount() {
  const { items = [], total } = useTopAlerts().data ?? {};
  const tone = items.some(({ severity }) => severity === "critical") ? "bad" : "warning";
  return items.length > 0 && <StatusBadge tone={tone}>{total ?? items.length}</StatusBadge>;
}
