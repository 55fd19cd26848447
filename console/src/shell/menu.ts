// Divides the menu between the sidebar and a page of links: a tenant's "Settings", or the provider's "More".

import { type Session, useGet, useMay, useSession } from "../api";
import { t } from "../i18n";
import { tenantPath } from "../kit/hooks";
import { foldHubs } from "./hubs";
import { type NavEntry, navEntries } from "./registry";

/** The page that lists the entries which are not in the sidebar. */
export const settingsPage = (tenant?: string) =>
  tenant ? { href: tenantPath(tenant, "all-settings"), label: t("Settings") } : { href: "/more", label: t("More") };

const SET_UP = ["", "extensions", "numbers", "ring-groups", "hours"];
const SUPPORT = [...SET_UP, "recordings", "registrations", "billing", "orders"];
const DESK = ["reception", "voicemail", "chat", "recordings"];
const QUEUES = ["wallboard", "queues"];

/** The pages of each role's daily work, by their path below the tenant. Hubs are daily work for all. */
const DAILY: Record<Session["role"], string[]> = {
  operator: SUPPORT,
  reseller: SUPPORT,
  tenant_admin: [...SET_UP, ...DESK, "billing", "shop"],
  supervisor: [...DESK, ...QUEUES, "call-handling", "phone-book"],
  user: ["start", ...DESK, "wallboard", "call-handling", "phone-book", "sms", "scheduled-calls"],
};

/** The provider's pages of an operator's daily work. Only a demo has the last. */
const PROVIDER_DAILY = [
  ...["/", "/alerts", "/customers", "/invoices", "/orders", "/shipments", "/port-orders", "/trunks"],
  ...["/rate-decks", "/registrations", "/cluster", "/changes", "/demo"],
];

const COMPLIANCE_DAILY = [
  "/customers",
  "/caller-screening",
  "/disclosure",
  "/legal-holds",
  "/warrants",
  "/number-holders",
];

function isDaily({ href, hub }: NavEntry, { role, limitedTo }: Session, tenant?: string): boolean {
  if (hub) return true;
  if (tenant) return DAILY[role].includes(href.split("/")[3] ?? "");
  if (limitedTo === "compliance") return COMPLIANCE_DAILY.includes(href);
  // The menus of resellers and of billing staff are short.
  return role === "reseller" || limitedTo === "billing" || PROVIDER_DAILY.includes(href);
}

/**
 * The paid features that the shop offers and the tenant has not bought. The catalogue omits private plans and hidden
 * add-ons, so a tenant that has one of those may have any feature.
 */
function useMissingFeatures(tenant?: string): string[] {
  const enabled = useMay()("GET /v1/tenants/{tenant}/catalog") && tenant !== undefined;
  const input = { path: { tenant: tenant ?? "" }, enabled, live: false };
  const catalog = useGet("/v1/tenants/{tenant}/catalog", input).data;
  const offers = [...(catalog?.plans ?? []), ...(catalog?.products ?? [])];
  const bought = offers.flatMap(({ subscribed, features }) => (subscribed ? features : []));
  const missing = offers.flatMap(({ features }) => features).filter((feature) => !bought.includes(feature));
  const items = useGet("/v1/tenants/{tenant}/subscriptions", { ...input, enabled: missing.length > 0 }).data?.items;
  const isKnown = items
    ?.filter(({ kind }) => kind === "plan" || kind === "addon")
    .every((item) => offers.some(({ name }) => name === item.name));
  return isKnown ? missing : [];
}

interface Menu {
  daily: NavEntry[];
  settings: NavEntry[];
  /** The entries whose feature the tenant's plan lacks. */
  unpaid: NavEntry[];
}

/** The menu of `tenant`, or the provider's. */
export function useMenu(tenant?: string): Menu {
  const session = useSession();
  const missing = useMissingFeatures(tenant);
  const menu: Menu = { daily: [], settings: [], unpaid: [] };
  for (const entry of navEntries(session, tenant)) {
    if (entry.feature && missing.includes(entry.feature)) menu.unpaid.push(entry);
    else menu[isDaily(entry, session, tenant) ? "daily" : "settings"].push(entry);
  }
  return { ...menu, daily: foldHubs(menu.daily) };
}
