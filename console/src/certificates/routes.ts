import { LockKeyhole } from "lucide-react";
import { t } from "../i18n";
import type { PageRoute } from "../shell/route";

export const routes: PageRoute[] = [
  {
    path: "/certificates",
    needs: "GET /v1/certificates",
    load: () => import("./AllCertificates"),
    nav: { group: "system", label: t("All certificates"), icon: LockKeyhole, order: 15 },
  },
  {
    path: "/t/:tenant/certificates",
    needs: "GET /v1/tenants/{tenant}/certificates",
    load: () => import("./TenantCertificates"),
    nav: { group: "system", label: t("Certificates"), icon: LockKeyhole, order: 80 },
  },
];
