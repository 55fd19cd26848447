import { Building2, FileText, House, KeyRound, Package, Palette, Settings } from "lucide-react";
import { t } from "../i18n";
import type { PageRoute } from "../shell/route";

export const routes: PageRoute[] = [
  {
    path: "/t/:tenant/invoices/:number",
    needs: "GET /v1/tenants/{tenant}/invoices/{number}",
    load: () => import("./invoice/InvoicePage"),
  },
  {
    path: "/customers",
    needs: "GET /v1/accounts",
    load: () => import("./CustomerList"),
    nav: { group: "customers", label: t("Customers"), icon: Building2, order: 10 },
  },
  { path: "/customers/new", needs: "PUT /v1/tenants/{tenant}", load: () => import("./wizard/NewCustomer") },
  { path: "/customer-changes/:id", needs: "GET /v1/customer-changes/{id}", load: () => import("./bulk/ChangePage") },
  {
    path: "/invoices",
    needs: "GET /v1/invoices",
    load: () => import("./Invoices"),
    nav: { group: "customers", label: t("Invoices"), icon: FileText, order: 20 },
  },
  {
    path: "/plans",
    needs: "GET /v1/offers",
    load: () => import("./plans/Plans"),
    nav: { group: "customers", label: t("Plans"), icon: Package, order: 30 },
  },
  {
    path: "/brand",
    needs: "PUT /v1/tenants/{tenant}/brand",
    when: ({ role }) => role === "reseller",
    load: () => import("./brand/BrandPage"),
    nav: { group: "customers", label: t("Branding"), icon: Palette, order: 40 },
  },
  {
    path: "/t/:tenant",
    needs: "GET /v1/tenants/{tenant}/account",
    load: () => import("./page/CustomerPage"),
    nav: { group: "overview", label: t("Overview"), icon: House, order: 0 },
  },
  {
    path: "/t/:tenant/settings",
    needs: "GET /v1/tenants/{tenant}/account",
    load: () => import("./settings/CustomerSettings"),
    nav: { group: "system", label: t("Account settings"), icon: Settings, order: 5 },
  },
  {
    path: "/t/:tenant/tokens",
    needs: "GET /v1/tenants/{tenant}/tokens",
    load: () => import("./tokens/Tokens"),
    nav: { group: "system", label: t("API tokens"), icon: KeyRound, order: 60 },
  },
  {
    path: "/t/:tenant/brand",
    needs: "PUT /v1/tenants/{tenant}/brand",
    when: ({ role }) => role === "operator",
    load: () => import("./brand/BrandPage"),
    nav: { group: "system", label: t("Branding"), icon: Palette, order: 70 },
  },
];
