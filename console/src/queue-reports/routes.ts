import { ChartColumn } from "lucide-react";
import { t } from "../i18n";
import type { PageRoute } from "../shell/route";

export const routes: PageRoute[] = [
  {
    path: "/t/:tenant/queue-reports",
    needs: "GET /v1/tenants/{tenant}/reports/queues",
    load: () => import("./QueueReports"),
    nav: { group: "calls", hub: "reports", label: t("Queue reports"), icon: ChartColumn, order: 47, feature: "queue" },
  },
  {
    path: "/t/:tenant/queue-reports/calls",
    needs: "GET /v1/tenants/{tenant}/queue-calls",
    load: () => import("./QueueCalls"),
  },
];
