// How an administrator helps another user to log in.

import { Alert, Button, Group, Text } from "@mantine/core";
import { useState } from "react";
import { api, useTenant } from "../../api";
import { t } from "../../i18n";
import { ConfirmButton, DescriptionList, FormDialog, SecretField, Section, useAction, useForm } from "../../kit";
import { May } from "../../kit/rights";
import { LinkCreator } from "../LinkCreator";
import { InvitationResult, USER, type User, invite } from "./user";

function PasswordDialog({ user, onClose }: { user: User; onClose: () => void }) {
  const path = { tenant: useTenant(), key: user.email ?? "" };
  const form = useForm<{ password?: string }>({
    initial: {},
    onSubmit: ({ password }) => api.put(USER, { path, body: { ...user, password } }),
    success: t("Password set"),
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title={t("Set a password")} submitLabel={t("Save password")} onClose={onClose}>
      <Text size="sm">{t("The user is logged out everywhere.")}</Text>
      <SecretField
        name="password"
        label={t("New password")}
        description={t("At least 10 characters.")}
        required
        data-autofocus
      />
    </FormDialog>
  );
}

export function Access({ user }: { user: User }) {
  const path = { tenant: useTenant(), key: user.email ?? "" };
  const invitation = useAction(() => invite(path.tenant, path.key));
  const [isSetting, setSetting] = useState(false);
  return (
    <Section title={t("Login")}>
      {user.unconfirmed && (
        <Alert color="yellow">
          {t("The address is unconfirmed. The user can log in after accepting an invitation.")}
        </Alert>
      )}
      <DescriptionList
        items={[
          { label: t("Two-factor authentication"), value: user.second_factors ? t("On") : t("Off") },
          { label: t("Active sessions"), value: user.sessions },
        ]}
      />
      <May to={`PUT ${USER}`}>
        <Group gap="xs">
          <Button variant="default" loading={invitation.isPending} onClick={() => invitation.run()}>
            {t("Send invitation")}
          </Button>
          <Button variant="default" onClick={() => setSetting(true)}>
            {t("Set a password")}
          </Button>
          {Boolean(user.second_factors) && (
            <ConfirmButton
              title={t("Reset two-factor authentication?")}
              message={t("The password alone then logs the user in. Make sure that the request comes from the user.")}
              confirmLabel={t("Reset")}
              success={t("Two-factor authentication reset")}
              onConfirm={() => api.delete(`${USER}/second-factor`, { path })}
            >
              {t("Reset two-factor authentication")}
            </ConfirmButton>
          )}
        </Group>
      </May>
      {invitation.data && <InvitationResult email={path.key} invitation={invitation.data} />}
      <LinkCreator
        label={t("Login link")}
        action={t("Create login link")}
        token={{ user: path.key, once: true }}
        description={t("It logs the user in once, within a day.")}
      />
      {isSetting && <PasswordDialog user={user} onClose={() => setSetting(false)} />}
    </Section>
  );
}
