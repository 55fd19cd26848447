import { Eraser, Hourglass } from "lucide-react";
import { t } from "../i18n";
import type { PageRoute } from "../shell/route";

export const routes: PageRoute[] = [
  {
    path: "/retention",
    needs: "GET /v1/retention",
    load: () => import("./Retention"),
    nav: { group: "system", label: t("Data retention"), icon: Hourglass, order: 37 },
  },
  {
    path: "/t/:tenant/personal-data",
    needs: "POST /v1/tenants/{tenant}/erasures",
    load: () => import("./PersonalData"),
    nav: { group: "system", label: t("Personal data"), icon: Eraser, order: 80 },
  },
];
