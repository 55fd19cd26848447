// All pages of the console, and which of them a session may open.

import { lazy } from "react";
import { type Session, isProvider } from "../api";
import { t } from "../i18n";
import type { NavGroup, PageRoute } from "./route";

const areas = import.meta.glob<{ routes: PageRoute[] }>(["../*/routes.ts", "./routes.ts"], { eager: true });

const parameterCount = ({ path }: PageRoute) => path.split(":").length;

/** Literal paths come first, so that `/trunks/new` wins over `/trunks/:name`. */
export const PAGES = Object.values(areas)
  .flatMap((area) => area.routes)
  .map((route) => ({ ...route, Component: lazy(route.load) }))
  .sort((a, b) => parameterCount(a) - parameterCount(b));

const TENANT_PREFIX = "/t/:tenant";

export function isAllowed({ needs, when }: PageRoute, session: Session, tenant?: string): boolean {
  const isForeign = tenant !== undefined && !isProvider(session) && tenant !== session.tenant;
  return !isForeign && (!needs || session.may.includes(needs)) && (when?.(session, tenant) ?? true);
}

const GROUP_LABELS: Record<NavGroup, string> = {
  overview: "",
  customers: t("Customers"),
  sales: t("Sales"),
  numbers: t("Numbers"),
  carriers: t("Carriers"),
  pbx: t("Phone system"),
  desk: t("Workspace"),
  calls: t("Calls"),
  billing: t("Billing"),
  integrations: t("Integrations"),
  system: t("System"),
};

export type NavEntry = NonNullable<PageRoute["nav"]> & {
  href: string;
  /** The pages of a hub. */
  tabs?: NavEntry[];
};

/** The menu's entries: those of `tenant`, or the provider's. */
export function navEntries(session: Session, tenant?: string): NavEntry[] {
  const entries = PAGES.flatMap((page) => {
    const { nav, path } = page;
    const isInScope = path.startsWith(TENANT_PREFIX) === (tenant !== undefined);
    const isShown = nav && isInScope && isAllowed(page, session, tenant) && (nav.when?.(session, tenant) ?? true);
    return isShown ? [{ ...nav, href: path.replace(":tenant", tenant ?? "") }] : [];
  });
  return entries.sort((a, b) => (a.order ?? 50) - (b.order ?? 50));
}

export function navGroups(session: Session, tenant?: string, entries = navEntries(session, tenant)) {
  const labels = { ...GROUP_LABELS, ...(tenant && { system: t("Account") }) };
  // Users and supervisors spend their day in the workspace.
  const first = session.role === "user" || session.role === "supervisor" ? ["overview", "desk"] : [];
  const order = new Set([...first, ...Object.keys(labels)] as NavGroup[]);
  return [...order]
    .map((group) => ({ group, label: labels[group], entries: entries.filter((entry) => entry.group === group) }))
    .filter((group) => group.entries.length > 0);
}

/** The entry for `path`, or for the list that `path` is a detail page of. */
export function activeEntry(entries: NavEntry[], path: string): NavEntry | undefined {
  const isParent = ({ href }: NavEntry) => path.startsWith(`${href}/`) && !/^\/t\/[^/]+$/.test(href);
  const find = (test: (page: NavEntry) => boolean) => entries.find((entry) => (entry.tabs ?? [entry]).some(test));
  return find(({ href }) => href === path) ?? find(isParent);
}

/** Where `/` leads for a role without a dashboard. */
export function landingPath(session: Session): string {
  const tenant = isProvider(session) ? undefined : (session.tenant ?? undefined);
  const home = `/t/${tenant}`;
  const preferred = {
    operator: session.limitedTo === "compliance" ? "/disclosure" : "/",
    reseller: "/customers",
    tenant_admin: home,
    supervisor: `${home}/wallboard`,
    user: `${home}/start`,
  }[session.role];
  const paths = navGroups(session, tenant).flatMap(({ entries }) => entries.map(({ href }) => href));
  return paths.includes(preferred) ? preferred : (paths[0] ?? "/account");
}
