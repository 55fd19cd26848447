// Keeps bookmarks of earlier versions of the console working.

const PROVIDER_PAGES: Record<string, string> = {
  own: "/account",
  customer: "/customers/new",
  tenants: "/customers",
  accounts: "/customers",
  calls: "/live-calls",
  blocks: "/alerts",
};

/** The pages that moved into a tenant. Other names below `/tenant/` are unchanged. */
const TENANT_PAGES: Record<string, string> = {
  colleagues: "/reception",
  wallboard: "/wallboard",
  conferences: "/conferences",
  why: "/route-tester",
  "tenant/messages": "/voicemail",
  "tenant/objects": "/greetings",
  "tenant/devices": "/phones",
  "tenant/rooms": "/conferences",
  "tenant/calls": "/live-calls",
  "tenant/refused": "/registrations",
  "tenant/ledger": "",
  "tenant/invoices": "",
  "tenant/blocks": "",
};

export function movedPath(path: string, tenant?: string | null): string | undefined {
  const name = path.slice(1);
  if (Object.hasOwn(PROVIDER_PAGES, name)) return PROVIDER_PAGES[name];
  const page = Object.hasOwn(TENANT_PAGES, name) ? TENANT_PAGES[name] : /^tenant(\/.+)/.exec(name)?.[1];
  if (page === undefined) return undefined;
  return tenant ? `/t/${tenant}${page}` : "/customers";
}
