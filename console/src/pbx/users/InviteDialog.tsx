import { Button, Modal, Stack } from "@mantine/core";
import { useState } from "react";
import { api, errorText, useTenant } from "../../api";
import { t } from "../../i18n";
import { FormDialog, TextField, toast, useForm } from "../../kit";
import { type Invitation, InvitationResult, USER, type User, UserFields, invite, toBody } from "./user";

export function InviteDialog({ onClose }: { onClose: () => void }) {
  const tenant = useTenant();
  const [sent, setSent] = useState<{ email: string; invitation: Invitation }>();
  const form = useForm<User>({
    initial: { role: "user" },
    draft: `users/${tenant}/new`,
    validate: ({ email = "" }) => ({
      email: !/^[^\s@]+@[^\s@]+$/.test(email.trim()) && t("Enter an address such as ann@example.com."),
    }),
    onSubmit: async (user) => {
      const email = (user.email ?? "").trim().toLowerCase();
      await api.create(USER, { path: { tenant, key: email }, body: toBody({ ...user, email }) }, "email");
      // The user exists by now, so the form must not be submitted again. The user's page can repeat the invitation.
      await invite(tenant, email).then(
        (invitation) => setSent({ email, invitation }),
        (error: unknown) => {
          toast.warning(t("The user was added, but not invited. {error}", { error: errorText(error) }));
          onClose();
        },
      );
    },
  });
  if (sent) {
    return (
      <Modal opened size="lg" title={t("User added")} closeOnClickOutside={false} onClose={onClose}>
        <Stack>
          <InvitationResult {...sent} />
          <Button ml="auto" onClick={onClose}>
            {t("Done")}
          </Button>
        </Stack>
      </Modal>
    );
  }
  return (
    <FormDialog form={form} title={t("Invite user")} submitLabel={t("Send invitation")} size="lg" onClose={onClose}>
      <TextField name="email" type="email" label={t("E-mail address")} required data-autofocus />
      <UserFields />
    </FormDialog>
  );
}
