import { SkipForward, Webhook } from "lucide-react";
import { t } from "../i18n";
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
    nav: { group: "integrations", label: t("Webhooks"), icon: Webhook, order: 10 },
  },
  { path: `${prefix}/webhooks/:name`, needs, load: () => import("./WebhookPage") },
  {
    path: `${prefix}/skipped-deliveries`,
    needs: skipped,
    load: () => import("./SkippedDeliveries"),
    nav: { group: "integrations", label: t("Skipped deliveries"), icon: SkipForward, order: 12 },
  },
]);
