// A single sign-on in the browser. The tab keeps the login's ticket while the user is at the identity provider.

import { ApiError, type Schemas } from "../api";
import { t } from "../i18n";
import { ask } from "../signup/visitor";

const STARTED = "tandem.sso";
const TENANT = "tandem.sso.tenant";

/** The tenant whose buttons the login page shows: that of the link, or of this browser's last single sign-on. */
export const knownTenant = () => new URLSearchParams(location.search).get("sso") ?? localStorage.getItem(TENANT) ?? "";

/** Sends the browser to the identity provider. */
export async function startSso({ tenant, name }: Schemas["SsoChoiceView"]) {
  const body = { tenant, provider: name, origin: location.origin };
  const { url, ticket } = await ask<Schemas["SsoStartView"]>("/v1/session/sso", body);
  const page = new URL(location.href);
  page.searchParams.delete("sso");
  sessionStorage.setItem(STARTED, JSON.stringify({ ticket, tenant, page: page.origin + page.pathname + page.search }));
  location.assign(url);
}

/** Opens the session, and returns to the page at which the login began. */
export async function finishSso() {
  const [url, started] = [location.href, JSON.parse(sessionStorage.getItem(STARTED) ?? "null")];
  sessionStorage.removeItem(STARTED);
  history.replaceState(null, "", location.pathname);
  if (!started) throw new ApiError(401, t("This login did not start in this browser tab. Start it again"));
  await ask("/v1/session/sso/callback", { ticket: started.ticket, url });
  if (started.tenant) localStorage.setItem(TENANT, started.tenant);
  location.replace(started.page);
}
