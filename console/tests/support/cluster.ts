// Sets up test data through the API, as an operator.

import { randomBytes } from "node:crypto";
import type { Page } from "@playwright/test";
import type { Role, Schemas } from "../../src/api/types.ts";
import { CONSOLE_URL, TANDEM_TOKEN, TANDEM_URL } from "./environment.ts";

export const SIP_PASSWORD = "plum-kettle-47-sip";

/** A name that no other test uses. */
export const unique = (prefix: string) => `${prefix}-${randomBytes(3).toString("hex")}`;

async function call<T>(method: string, path: string, body?: unknown): Promise<T> {
  const file = body instanceof Blob ? body : undefined;
  const headers = { authorization: `Bearer ${TANDEM_TOKEN}`, "content-type": file?.type ?? "application/json" };
  const response = await fetch(TANDEM_URL + path, { method, headers, body: file ?? JSON.stringify(body) });
  const text = await response.text();
  if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`);
  return response.headers.get("content-type")?.includes("json") ? JSON.parse(text) : (text as T);
}

export const api = {
  get: <T>(path: string) => call<T>("GET", path),
  put: <T>(path: string, body: unknown) => call<T>("PUT", path, body),
  post: <T>(path: string, body?: unknown) => call<T>("POST", path, body),
  delete: (path: string) => call<unknown>("DELETE", path),
};

/** Creates a tenant with the extensions 101 (Ann) and 102 (Ben), and returns its name. */
export async function makeTenant(settings: Schemas["Tenant"] = {}): Promise<string> {
  const tenant = settings.name ?? unique("test");
  await api.put(`/v1/tenants/${tenant}`, { domain: `${tenant}.example.com`, ...settings });
  for (const [number, name] of [
    ["101", "Ann"],
    ["102", "Ben"],
  ]) {
    await api.put(`/v1/tenants/${tenant}/extensions/${number}`, { name, password: SIP_PASSWORD });
  }
  return tenant;
}

export interface LoginOptions {
  /** The user's tenant. The provider's own staff need none. */
  tenant?: string;
  /** Gives the user a softphone. */
  extension?: string;
  /** The page to open. */
  path?: string;
  /** Further fields of the user. */
  user?: Schemas["User"];
}

/** Creates a user, and returns the user's e-mail address and API path. */
export async function makeUser(role: Role, { tenant, extension, user }: LoginOptions = {}) {
  const email = user?.email ?? `${unique("pat")}@example.com`;
  const isProvider = !["user", "supervisor", "tenant_admin"].includes(role);
  const url = isProvider ? `/v1/users/${email}` : `/v1/tenants/${tenant}/users/${email}`;
  const hasTenant = isProvider && (role !== "operator" || extension);
  await api.put(url, { name: "Pat Morgan", role, extension, tenant: hasTenant ? tenant : undefined, ...user });
  return { email, url };
}

/** Logs `page` in with a one-time link. */
export async function openLink(page: Page, email: string, path = "/") {
  const { token } = await api.post<Schemas["NewTokenView"]>("/v1/tokens", { user: email, once: true });
  await page.goto("about:blank");
  await page.goto(`${CONSOLE_URL}${path}#link=${token}`);
  await page.getByRole("button", { name: "Account menu" }).waitFor({ timeout: 60_000 });
}
