import { ArrowRightLeft, CreditCard, ReceiptText, ShoppingBag } from "lucide-react";
import { t } from "../i18n";
import type { PageRoute } from "../shell/route";

export const routes: PageRoute[] = [
  {
    path: "/t/:tenant/billing",
    needs: "GET /v1/tenants/{tenant}/payments",
    load: () => import("./billing/BillingPage"),
    nav: { group: "billing", label: t("Billing"), icon: CreditCard, order: 10 },
  },
  {
    path: "/t/:tenant/shop",
    needs: "POST /v1/tenants/{tenant}/orders",
    load: () => import("./store/ShopPage"),
    nav: { group: "billing", label: t("Shop"), icon: ShoppingBag, order: 20 },
  },
  {
    path: "/t/:tenant/numbers/buy",
    needs: "POST /v1/tenants/{tenant}/orders",
    load: () => import("./store/BuyNumber"),
  },
  {
    path: "/t/:tenant/orders",
    needs: "GET /v1/tenants/{tenant}/orders",
    load: () => import("./orders/OrderList"),
    nav: { group: "billing", label: t("Orders"), icon: ReceiptText, order: 30 },
  },
  {
    path: "/t/:tenant/orders/:id",
    needs: "GET /v1/tenants/{tenant}/orders",
    load: () => import("./orders/OrderPage"),
  },
  {
    path: "/t/:tenant/port-orders",
    needs: "GET /v1/tenants/{tenant}/port-orders",
    load: () => import("./ports/PortList"),
    nav: { group: "billing", label: t("Port orders"), icon: ArrowRightLeft, order: 40 },
  },
  ...["new", ":id/edit"].map<PageRoute>((path) => ({
    path: `/t/:tenant/port-orders/${path}`,
    needs: "POST /v1/tenants/{tenant}/port-orders",
    load: () => import("./ports/PortFormPage"),
  })),
  {
    path: "/t/:tenant/port-orders/:id",
    needs: "GET /v1/tenants/{tenant}/port-orders",
    load: () => import("./ports/PortPage"),
  },
];
