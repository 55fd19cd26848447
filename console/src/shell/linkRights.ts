// Decides whether a link may be offered, from the rights of the page that it leads to.

import type { Session } from "../api";
import { tenantOfPath } from "../api/session";
import { NEW } from "../pbx/names";
import { PAGES, isAllowed } from "./registry";
import type { PageRoute } from "./route";

const ROUTES = PAGES.map((page) => ({ page, pattern: new RegExp(`^${page.path.replace(/:\w+/g, "[^/]+")}/?$`) }));

/** A page outside the menu that needs a write is only a form for it, and so is of no use while the write is refused. */
function isRefused({ path, needs, nav }: PageRoute, { limitedTo, frozen = [] }: Session): boolean {
  // Support has the PUT that creates a resource, but only for changes.
  if (limitedTo && path.endsWith(NEW)) return true;
  return !nav && needs !== undefined && frozen.includes(needs);
}

/** The most literal route counts: `/trunks/new` is no link to a trunk. A path without a route may be a redirect. */
export function canOpen(session: Session, href: string): boolean {
  const path = href.replace(/[?#].*/, "");
  // It leads each role to its start page.
  if (path === "/") return true;
  const route = ROUTES.find(({ pattern }) => pattern.test(path))?.page.path;
  const isOpen = (page: PageRoute): boolean =>
    isAllowed(page, session, tenantOfPath(path)) && !isRefused(page, session);
  return route === undefined || PAGES.some((page) => page.path === route && isOpen(page));
}
