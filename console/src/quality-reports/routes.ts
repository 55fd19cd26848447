import { AudioLines, Ban } from "lucide-react";
import { t } from "../i18n";
import type { PageRoute } from "../shell/route";

const report = {
  load: () => import("./QualityReport"),
  nav: { group: "calls", label: t("Phone quality"), icon: AudioLines, order: 60 },
} as const;
const calls = { load: () => import("./GroupCalls") };
const rule = { needs: "PUT /v1/denied-phones/{key}", load: () => import("./DenyRule") } as const;

export const routes: PageRoute[] = [
  { path: "/phone-quality", needs: "GET /v1/reports/quality", ...report },
  { path: "/phone-quality/calls", needs: "GET /v1/reports/quality", ...calls },
  { path: "/t/:tenant/phone-quality", needs: "GET /v1/tenants/{tenant}/reports/quality", ...report },
  { path: "/t/:tenant/phone-quality/calls", needs: "GET /v1/tenants/{tenant}/reports/quality", ...calls },
  {
    path: "/denied-phones",
    needs: "GET /v1/denied-phones",
    load: () => import("./DenyList"),
    nav: { group: "system", label: t("Denied phones"), icon: Ban, order: 35 },
  },
  { path: "/denied-phones/new", ...rule },
  { path: "/denied-phones/rule/:name", ...rule },
];
