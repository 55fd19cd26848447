import { MessageSquare } from "lucide-react";
import { t } from "../i18n";
import type { PageRoute } from "../shell/route";

export const routes: PageRoute[] = [
  {
    path: "/sms-gateways",
    needs: "GET /v1/sms-gateways",
    load: () => import("./Gateways"),
    nav: { group: "carriers", label: t("SMS gateways"), icon: MessageSquare, order: 60 },
  },
  {
    path: "/t/:tenant/sms",
    needs: "GET /v1/tenants/{tenant}/sms",
    load: () => import("./SmsLog"),
    nav: { group: "calls", label: "SMS", icon: MessageSquare, order: 60 },
  },
  { path: "/t/:tenant/sms/opt-outs", needs: "GET /v1/tenants/{tenant}/sms-opt-outs", load: () => import("./OptOuts") },
];
