import { Alert, Group, Text } from "@mantine/core";
import { api, useAll, useAllows, useGet, useMayAdminister, useTenant } from "../../api";
import { t } from "../../i18n";
import { ConfirmButton } from "../../kit";
import { USER, invite } from "../users/user";

/** An address is confirmed by its owner's accepting an invitation as a user. */
function Unconfirmed({ email, isUser }: { email: string; isUser: boolean }) {
  const tenant = useTenant();
  const send = async () => {
    if (!isUser) await api.create(USER, { path: { tenant, key: email }, body: { role: "user" } });
    if (!(await invite(tenant, email)).mailed) throw new Error(t("No e-mail was sent"));
  };
  return (
    <Group justify="space-between" gap="xs" mt="xs">
      <Text size="sm">{t("{email} is not confirmed yet.", { email })}</Text>
      <ConfirmButton
        size="xs"
        danger={false}
        title={t("Send a confirmation link to {email}?", { email })}
        message={t("The link is an invitation. Whoever accepts it confirms the address, and can log in as a user.")}
        success={t("Link sent")}
        onConfirm={send}
      >
        {t("Send link")}
      </ConfirmButton>
    </Group>
  );
}

/** Stands below the fields of e-mail addresses, of which some would get nothing. */
export function ProbationNote({ addresses }: { addresses: (string | null | undefined)[] }) {
  const [path, enabled] = [{ tenant: useTenant() }, useAllows("GET /v1/tenants/{tenant}/standing")];
  const standing = useGet("/v1/tenants/{tenant}/standing", { path, enabled, live: false }).data;
  const isNew = Boolean(standing?.probation || standing?.unvetted);
  const users = useAll("/v1/tenants/{tenant}/users", { path, enabled: useMayAdminister(`PUT ${USER}`) && isNew }).data;
  if (!isNew) return null;
  const emails = new Set(addresses.map((address) => address?.trim().toLowerCase() ?? ""));
  return (
    <Alert color="yellow" role="note" p="xs">
      {t("While your account is new, only confirmed addresses get e-mail.")}
      {users &&
        [...emails]
          .filter((email) => /^\S+@\S+\.\S+$/.test(email))
          .map((email) => {
            const user = users.find((one) => one.email === email);
            return (!user || user.unconfirmed) && <Unconfirmed key={email} email={email} isUser={Boolean(user)} />;
          })}
    </Alert>
  );
}
