import { Trash2 } from "lucide-react";
import { t } from "../i18n";
import type { PageRoute } from "../shell/route";

export const routes: PageRoute[] = [
  {
    path: "/trash",
    needs: "GET /v1/trash",
    load: () => import("./AllTrash"),
    nav: { group: "system", label: t("All deleted items"), icon: Trash2, order: 38 },
  },
  {
    path: "/t/:tenant/trash",
    needs: "GET /v1/tenants/{tenant}/trash",
    load: () => import("./TenantTrash"),
    nav: { group: "system", label: t("Trash"), icon: Trash2, order: 85 },
  },
];
