import { Bell, ChartColumn, LayoutDashboard } from "lucide-react";
import { lazy } from "react";
import { isProvider } from "../api";
import { t } from "../i18n";
import type { PageRoute } from "../shell/route";

const reports = () => import("./Reports");

export const routes: PageRoute[] = [
  {
    path: "/",
    when: (session) => isProvider(session) && session.limitedTo !== "compliance",
    load: () => import("./Dashboard"),
    nav: { group: "overview", label: t("Dashboard"), icon: LayoutDashboard, order: 10 },
  },
  {
    path: "/reports",
    needs: "GET /v1/reports/traffic",
    load: reports,
    nav: { group: "overview", hub: "reports", label: t("Traffic"), icon: ChartColumn, order: 20 },
  },
  {
    path: "/alerts",
    needs: "GET /v1/alerts",
    when: isProvider,
    load: () => import("./AlertList"),
    nav: { group: "overview", label: t("Alerts"), icon: Bell, order: 30, badge: lazy(() => import("./AlertCount")) },
  },
  {
    path: "/t/:tenant/usage",
    needs: "GET /v1/tenants/{tenant}/reports/traffic",
    load: reports,
    nav: { group: "calls", hub: "reports", label: t("Usage"), icon: ChartColumn, order: 45 },
  },
];
