// "View as this user". The choice holds for one browser tab, and the page reloads when it changes.

import { api } from "./client";
import { readAs } from "./transport";
import type { Session } from "./types";

const KEY = "tandem.view-as";

export const startViewing = (tenant: string, email: string) =>
  sessionStorage.setItem(KEY, JSON.stringify({ tenant, email }));

export function stopViewing() {
  sessionStorage.removeItem(KEY);
  readAs(undefined);
}

/** The session of the user whom this tab views. If that user cannot be read, the view ends. */
export async function viewedSession(own: Session): Promise<Session> {
  const chosen: { tenant: string; email: string } | null = JSON.parse(sessionStorage.getItem(KEY) ?? "null");
  if (!chosen) return own;
  const path = { tenant: chosen.tenant, key: chosen.email };
  const found = await Promise.all([
    api.get("/v1/tenants/{tenant}/users/{key}/view", { path }),
    api.get("/v1/tenants/{tenant}", { path }),
  ]).catch(stopViewing);
  if (!found) return own;
  const [{ name, role, may, extension }, { display_name }] = found;
  readAs(chosen.email);
  return {
    ...own,
    ...chosen,
    name,
    may,
    role: role as Session["role"],
    tenant_display_name: display_name,
    phone: undefined,
    limitedTo: own.limitedTo ?? "viewer",
    viewed: { extension },
  };
}
