import { ArrowRightLeft, Boxes, CreditCard, Hash, Landmark, Send, ShoppingBag } from "lucide-react";
import { Banknote, BookOpen, Building2, PackageCheck, ShoppingCart, Tags, Truck, UserPlus } from "lucide-react";
import { type LucideIcon, Percent, Siren } from "lucide-react";
import { lazy } from "react";
import type { Operation } from "../api";
import { t } from "../i18n";
import type { NavGroup, PageRoute } from "../shell/route";

const page = (path: string, needs: Operation, load: PageRoute["load"]): PageRoute => ({ path, needs, load });
const entry = (group: NavGroup, order: number, label: string, icon: LucideIcon) => ({
  nav: { group, order, label, icon },
});

const prices = () => import("./catalog/Prices");
const signupForm = () => import("./signup/SignupPageForm");

export const routes: PageRoute[] = [
  { ...page("/orders", "GET /v1/orders", () => import("./Orders")), ...entry("sales", 10, t("Orders"), ShoppingCart) },
  {
    ...page("/shipments", "GET /v1/shipments", () => import("./Shipments")),
    nav: { ...entry("sales", 15, t("To ship"), PackageCheck).nav, badge: lazy(() => import("./ShipmentCount")) },
  },
  {
    ...page("/issuers", "GET /v1/issuers", () => import("./OwnIssuers")),
    when: ({ role }) => role === "reseller",
    ...entry("sales", 37, t("Invoicing"), Building2),
  },
  {
    ...page("/products", "GET /v1/products", () => import("./catalog/Products")),
    ...entry("sales", 20, t("Products"), ShoppingBag),
  },
  {
    ...page("/handsets", "GET /v1/handsets", () => import("./catalog/Handsets")),
    ...entry("sales", 30, t("Handsets"), Boxes),
  },
  {
    ...page("/prices", "GET /v1/tenants/{tenant}/prices", prices),
    when: ({ role }) => role === "reseller",
    ...entry("sales", 35, t("Resale prices"), Tags),
  },
  {
    ...page("/signup-pages", "GET /v1/signup-pages", () => import("./signup/SignupPages")),
    ...entry("sales", 40, t("Sign-up pages"), UserPlus),
  },
  page("/signup-pages/new", "PUT /v1/signup-pages/{key}", signupForm),
  page("/signup-pages/:name/edit", "PUT /v1/signup-pages/{key}", signupForm),
  {
    ...page("/payments", "GET /v1/payments", () => import("./payments/Payments")),
    ...entry("sales", 50, t("Payments"), CreditCard),
  },
  {
    ...page("/bank-transfers", "GET /v1/bank-transfers", () => import("./accounting/BankTransfers")),
    ...entry("sales", 53, t("Bank transfers"), Banknote),
  },
  {
    ...page("/accounting", "GET /v1/journal", () => import("./accounting/Accounting")),
    ...entry("sales", 56, t("Accounting"), BookOpen),
  },
  {
    ...page("/payment-settings", "GET /v1/payment-gateways", () => import("./payments/PaymentSettings")),
    ...entry("sales", 60, t("Payment settings"), Landmark),
  },
  {
    ...page("/tax-rules", "GET /v1/tax-rules", () => import("./payments/TaxRules")),
    ...entry("sales", 65, t("Tax rules"), Percent),
  },
  {
    ...page("/inventory", "GET /v1/inventory", () => import("./numbers/Inventory")),
    ...entry("numbers", 10, t("Inventory"), Hash),
  },
  {
    ...page("/port-orders", "GET /v1/port-orders", () => import("./numbers/PortOrders")),
    ...entry("numbers", 20, t("Port orders"), ArrowRightLeft),
  },
  {
    ...page("/number-suppliers", "GET /v1/number-suppliers", () => import("./numbers/Suppliers")),
    ...entry("numbers", 30, t("Suppliers"), Truck),
  },
  {
    ...page("/public-numbers", "GET /v1/country-numbers", () => import("./numbers/PublicNumbers")),
    ...entry("numbers", 40, t("Public numbers"), Siren),
  },
  { ...page("/tasks", "GET /v1/tasks", () => import("./Tasks")), ...entry("system", 15, t("Outbox"), Send) },
  {
    ...page("/t/:tenant/prices", "GET /v1/tenants/{tenant}/prices", prices),
    when: ({ role, tenant: own }, tenant) => role === "operator" || tenant === own,
    ...entry("billing", 90, t("Resale prices"), Tags),
  },
];
