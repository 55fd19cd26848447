// Divides a tenant's pages between the sidebar and the page "Settings".

import { type Session, useGet, useMay, useSession } from "../api";
import { tenantPath } from "../kit/hooks";
import { type NavEntry, navEntries } from "./registry";

/** The page that lists the entries which are not in the sidebar. */
export const settingsPath = (tenant: string): string => tenantPath(tenant, "all-settings");

const SET_UP = ["", "extensions", "numbers", "ring-groups", "hours"];
const SUPPORT = [...SET_UP, "history", "cdrs", "live-calls", "recordings", "registrations", "billing", "orders"];
const DESK = ["reception", "voicemail", "chat", "history", "recordings"];

/** The pages of each role's daily work, by their path below the tenant. All other entries go under "Settings". */
const DAILY: Record<Session["role"], string[]> = {
  operator: SUPPORT,
  reseller: SUPPORT,
  tenant_admin: [...SET_UP, ...DESK, "billing", "shop"],
  supervisor: [...DESK, "wallboard", "call-handling", "phone-book", "queues", "live-calls", "missed-calls", "usage"],
  user: [...DESK, "wallboard", "call-handling", "phone-book", "sms", "scheduled-calls"],
};

const isDaily = ({ href }: NavEntry, { role }: Session): boolean => DAILY[role].includes(href.split("/")[3] ?? "");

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

/** The menu of `tenant`, or the provider's, which has all its entries in the sidebar. */
export function useMenu(tenant?: string): Menu {
  const session = useSession();
  const missing = useMissingFeatures(tenant);
  const menu: Menu = { daily: [], settings: [], unpaid: [] };
  for (const entry of navEntries(session, tenant)) {
    if (entry.feature && missing.includes(entry.feature)) menu.unpaid.push(entry);
    else menu[tenant === undefined || isDaily(entry, session) ? "daily" : "settings"].push(entry);
  }
  return menu;
}
