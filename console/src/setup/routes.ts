import { ListChecks } from "lucide-react";
import { t } from "../i18n";
import type { PageRoute } from "../shell/route";

export const routes: PageRoute[] = [
  {
    path: "/t/:tenant/setup",
    needs: "POST /v1/tenants/{tenant}/people",
    load: () => import("./SetupPage"),
    nav: { group: "pbx", label: t("Guided set-up"), icon: ListChecks, order: 0 },
  },
];
