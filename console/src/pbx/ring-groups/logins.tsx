// Whether members are logged in to their ring groups. A switch applies at once, and is no part of a form.

import { Switch } from "@mantine/core";
import { type Schemas, api, useAll, useAllows, useTenant } from "../../api";
import { refreshed } from "../../api/cache";
import { t } from "../../i18n";
import { Section, useAction } from "../../kit";

type Login = Schemas["RingGroupLoginView"];

export const useLogins = (tenant: string, filter: string, enabled = true) =>
  useAll("/v1/tenants/{tenant}/ring-group-members", { path: { tenant }, query: { filter }, enabled }).data ?? [];

export function LoginSwitch({ login, ...labels }: { login: Login; label?: string; "aria-label"?: string }) {
  const path = { tenant: useTenant(), key: login.ring_group, member: login.member };
  const set = useAction((logged_in: boolean) =>
    api.put("/v1/tenants/{tenant}/ring-groups/{key}/members/{member}", { path, body: { logged_in } }).then(refreshed),
  );
  return (
    <Switch
      {...labels}
      checked={login.logged_in}
      disabled={!useAllows("PUT /v1/tenants/{tenant}/ring-groups/{key}/members/{member}")}
      aria-busy={set.isPending}
      onChange={(event) => set.run(event.currentTarget.checked)}
    />
  );
}

/** A switch for each group of an extension. */
export function GroupLogins({ tenant, extension }: { tenant: string; extension: string }) {
  const logins = useLogins(tenant, `member:${extension}`);
  if (logins.length === 0) return null;
  return (
    <Section title={t("Ring groups")} description={t("Only the groups that are switched on ring this extension.")}>
      {logins.map((login) => (
        <LoginSwitch key={login.ring_group} login={login} label={login.display_name} />
      ))}
    </Section>
  );
}
