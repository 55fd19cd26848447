import { TextInput } from "@mantine/core";
import type { ReactNode } from "react";
import { useGet, useTenant } from "../../api";
import { t } from "../../i18n";
import { useField } from "../../kit";

/** An emptied number is sent as an empty string, because the server keeps one that is omitted. */
export function CustomerNumberField({ saved }: { saved?: string | null }): ReactNode {
  const [label, tenant] = [t("Customer number"), useTenant()];
  const { value, error, onChange } = useField<string | null>("account.invoices.customer_number", { label });
  const account = useGet("/v1/tenants/{tenant}/account", { path: { tenant }, live: false }).data;
  return (
    <TextInput
      {...{ label, error }}
      autoComplete="off"
      description={t("Invoices and statements print it. Leave it empty for an automatic number.")}
      placeholder={(!saved && account?.customer_number) || undefined}
      value={value ?? ""}
      onChange={({ currentTarget }) => onChange(currentTarget.value)}
    />
  );
}
