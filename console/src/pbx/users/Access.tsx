// How an administrator helps another user to log in.

import { Alert, Button, Group, Text } from "@mantine/core";
import { useState } from "react";
import { api, useTenant } from "../../api";
import { ConfirmButton, DescriptionList, FormDialog, SecretField, Section, useAction, useForm } from "../../kit";
import { LinkCreator } from "../LinkCreator";
import { InvitationResult, USER, type User, invite } from "./user";

function PasswordDialog({ user, onClose }: { user: User; onClose: () => void }) {
  const path = { tenant: useTenant(), key: user.email ?? "" };
  const form = useForm<{ password?: string }>({
    initial: {},
    onSubmit: ({ password }) => api.put(USER, { path, body: { ...user, password } }),
    success: "Password set",
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title="Set a password" submitLabel="Save password" onClose={onClose}>
      <Text size="sm">The user is logged out everywhere.</Text>
      <SecretField name="password" label="New password" description="At least 10 characters." required data-autofocus />
    </FormDialog>
  );
}

export function Access({ user }: { user: User }) {
  const path = { tenant: useTenant(), key: user.email ?? "" };
  const invitation = useAction(() => invite(path.tenant, path.key));
  const [isSetting, setSetting] = useState(false);
  return (
    <Section title="Login">
      {user.unconfirmed && (
        <Alert color="yellow">The address is unconfirmed. The user can log in after accepting an invitation.</Alert>
      )}
      <DescriptionList
        items={[
          { label: "Two-factor authentication", value: user.second_factors ? "On" : "Off" },
          { label: "Active sessions", value: user.sessions },
        ]}
      />
      <Group gap="xs">
        <Button variant="default" loading={invitation.isPending} onClick={() => invitation.run()}>
          Send invitation
        </Button>
        <Button variant="default" onClick={() => setSetting(true)}>
          Set a password
        </Button>
        {Boolean(user.second_factors) && (
          <ConfirmButton
            title="Reset two-factor authentication?"
            message="The password alone then logs the user in. Make sure that the request comes from the user."
            confirmLabel="Reset"
            success="Two-factor authentication reset"
            onConfirm={() => api.delete(`${USER}/second-factor`, { path })}
          >
            Reset two-factor authentication
          </ConfirmButton>
        )}
      </Group>
      {invitation.data && <InvitationResult email={path.key} invitation={invitation.data} />}
      <LinkCreator
        label="Login link"
        action="Create login link"
        token={{ user: path.key, once: true }}
        description="It logs the user in once, within a day."
      />
      {isSetting && <PasswordDialog user={user} onClose={() => setSetting(false)} />}
    </Section>
  );
}
