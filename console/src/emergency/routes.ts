import { Siren } from "lucide-react";
import { t } from "../i18n";
import type { PageRoute } from "../shell/route";

export const routes: PageRoute[] = [
  {
    path: "/t/:tenant/emergency",
    needs: "GET /v1/tenants/{tenant}/emergency",
    load: () => import("./EmergencyPage"),
    nav: { group: "pbx", label: t("Emergency calls"), icon: Siren, order: 80 },
  },
];
