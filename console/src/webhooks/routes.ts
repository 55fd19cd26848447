import { SkipForward, Webhook } from "lucide-react";
import type { PageRoute } from "../shell/route";

const OWNERS = [
  ["", "GET /v1/webhooks", "GET /v1/skipped-deliveries"],
  ["/t/:tenant", "GET /v1/tenants/{tenant}/webhooks", "GET /v1/tenants/{tenant}/skipped-deliveries"],
] as const;

export const routes = OWNERS.flatMap(([prefix, needs, skipped]): PageRoute[] => [
  {
    path: `${prefix}/webhooks`,
    needs,
    load: () => import("./WebhookList"),
    nav: { group: "integrations", label: "Webhooks", icon: Webhook, order: 10 },
  },
  { path: `${prefix}/webhooks/:name`, needs, load: () => import("./WebhookPage") },
  {
    path: `${prefix}/skipped-deliveries`,
    needs: skipped,
    load: () => import("./SkippedDeliveries"),
    nav: { group: "integrations", label: "Skipped deliveries", icon: SkipForward, order: 12 },
  },
]);
