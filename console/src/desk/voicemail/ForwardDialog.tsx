import type { ReactElement } from "react";
import { api, useTenant } from "../../api";
import { t } from "../../i18n";
import { FormDialog, PickerField, useForm } from "../../kit";
import type { Message } from "./message";

export function ForwardDialog({ message, onClose }: { message: Message; onClose: () => void }): ReactElement {
  const path = { tenant: useTenant(), id: message.id };
  const form = useForm<{ to?: string }>({
    initial: {},
    onSubmit: ({ to = "" }) => api.post("/v1/tenants/{tenant}/messages/{id}/forward", { path, body: { to } }),
    success: t("Message forwarded"),
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title={t("Forward a copy")} submitLabel={t("Forward a copy")} onClose={onClose}>
      <PickerField name="to" kind="mailbox" label={t("Mailbox")} required />
    </FormDialog>
  );
}
