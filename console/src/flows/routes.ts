import { KeyRound, Workflow } from "lucide-react";
import { t } from "../i18n";
import type { PageRoute } from "../shell/route";

export const routes: PageRoute[] = [
  {
    path: "/t/:tenant/flows",
    needs: "GET /v1/tenants/{tenant}/flows",
    load: () => import("./FlowList"),
    nav: { group: "pbx", label: t("Call flows"), icon: Workflow, order: 25 },
  },
  { path: "/t/:tenant/flows/:name", needs: "GET /v1/tenants/{tenant}/flows/{key}", load: () => import("./FlowPage") },
  {
    path: "/t/:tenant/stream-tokens",
    needs: "GET /v1/tenants/{tenant}/stream-tokens",
    load: () => import("./StreamTokens"),
    nav: { group: "integrations", label: t("Stream tokens"), icon: KeyRound, order: 60, feature: "stream" },
  },
];
