// The dialog in which a user confirms a change that grants access.

import { Text } from "@mantine/core";
import { useEffect, useState } from "react";
import { type PasswordRequest, passwordRequests } from "../api/password";
import { t } from "../i18n";
import { SecretField } from "../kit/form/fields";
import { FormDialog } from "../kit/form/Form";
import { useForm } from "../kit/form/useForm";

function PasswordDialog({ request, onClose }: { request: PasswordRequest; onClose: () => void }) {
  const form = useForm<{ password?: string }>({
    initial: {},
    onSubmit: ({ password = "" }) => request.submit(password),
    onSuccess: onClose,
  });
  const cancel = () => {
    request.cancel();
    onClose();
  };
  return (
    <FormDialog
      form={form}
      title={t("Confirm your password")}
      submitLabel={t("Confirm")}
      onClose={cancel}
      worksWhenFrozen
    >
      <Text size="sm">{t("This change grants access to the account.")}</Text>
      <SecretField name="password" label={t("Your password")} autoComplete="current-password" required data-autofocus />
    </FormDialog>
  );
}

export default function PasswordPrompt() {
  const [request, setRequest] = useState<PasswordRequest>();
  useEffect(() => {
    const ask = (event: Event) => setRequest((event as CustomEvent<PasswordRequest>).detail);
    passwordRequests.addEventListener("ask", ask);
    return () => passwordRequests.removeEventListener("ask", ask);
  }, []);
  return request ? <PasswordDialog request={request} onClose={() => setRequest(undefined)} /> : null;
}
