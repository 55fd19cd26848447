import { TextInput } from "@mantine/core";
import { t } from "../../i18n";
import { useField } from "../../kit";

/** A cleared field stays as an empty string, because the server keeps an ID that is omitted. */
export function PeppolIdField({ name }: { name: string }) {
  const label = t("Peppol ID");
  const { value, error, onChange } = useField<string | null>(name, { label });
  return (
    <TextInput
      autoComplete="off"
      label={label}
      description={t("The address for e-invoices. If it is empty, the VAT ID is used.")}
      placeholder="0088:5790000435968"
      error={error}
      value={value ?? ""}
      onChange={({ currentTarget }) => onChange(currentTarget.value.trim())}
    />
  );
}
