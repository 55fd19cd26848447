import { FileClock } from "lucide-react";
import { t } from "../i18n";
import type { PageRoute } from "../shell/route";

const page = {
  load: () => import("./ChangesPage"),
  nav: { group: "system", label: t("Change history"), icon: FileClock, order: 34 },
} as const;

export const routes: PageRoute[] = [
  { path: "/changes", needs: "GET /v1/changes", ...page },
  { path: "/t/:tenant/changes", needs: "GET /v1/tenants/{tenant}/changes", ...page },
];
