// Keeps bookmarks of earlier versions of the console working.

const PROVIDER_PAGES: Record<string, string> = {
  own: "/account",
  customer: "/customers/new",
  tenants: "/customers",
  accounts: "/customers?tab=balances",
  calls: "/live-calls",
  blocks: "/customers?tab=blocks",
  users: "/staff",
  refused: "/registrations?tab=failed",
  "phone-models": "/phone-quality",
  "mail-relays": "/settings?tab=mail",
  "cdr-feeds": "/settings?tab=feeds",
  issuers: "/settings?tab=issuers",
  "spend-caps": "/settings?tab=caps",
  "inner-networks": "/settings?tab=networks",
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
  "tenant/refused": "/registrations?tab=failed",
  "tenant/appointments": "/call-handling",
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
