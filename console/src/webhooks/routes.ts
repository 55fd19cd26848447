import { Webhook } from "lucide-react";
import type { PageRoute } from "../shell/route";

const OWNERS = [
  ["", "GET /v1/webhooks"],
  ["/t/:tenant", "GET /v1/tenants/{tenant}/webhooks"],
] as const;

export const routes = OWNERS.flatMap(([prefix, needs]): PageRoute[] => [
  {
    path: `${prefix}/webhooks`,
    needs,
    load: () => import("./WebhookList"),
    nav: { group: "integrations", label: "Webhooks", icon: Webhook, order: 10 },
  },
  { path: `${prefix}/webhooks/:name`, needs, load: () => import("./WebhookPage") },
]);
