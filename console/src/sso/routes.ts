import { KeyRound } from "lucide-react";
import { t } from "../i18n";
import type { PageRoute } from "../shell/route";

const OWNERS = [
  ["", "GET /v1/identity-providers"],
  ["/t/:tenant", "GET /v1/tenants/{tenant}/identity-providers"],
] as const;

export const routes = OWNERS.flatMap(([prefix, needs]): PageRoute[] => [
  {
    path: `${prefix}/single-sign-on`,
    needs,
    load: () => import("./ProviderList"),
    nav: { group: "integrations", label: t("Single sign-on"), icon: KeyRound, order: 80 },
  },
  { path: `${prefix}/single-sign-on/:name`, needs, load: () => import("./ProviderPage") },
]);
