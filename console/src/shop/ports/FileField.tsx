import { FileInput } from "@mantine/core";
import { Paperclip } from "lucide-react";
import { t } from "../../i18n";
import { useField } from "../../kit";

interface Props {
  name: string;
  label: string;
  description: string;
  required: boolean;
  /** The name of the uploaded file that a new one replaces. */
  stored?: string;
}

/** A document in the surrounding form. */
export function FileField({ name, stored, ...props }: Props) {
  // A draft cannot hold a file, and `secret` keeps it out.
  const { value, error, onChange } = useField<File>(name, { ...props, secret: true });
  return (
    <FileInput
      {...props}
      error={error}
      accept="application/pdf,image/png,image/jpeg"
      placeholder={stored ? t("Replace {stored}", { stored }) : t("Choose a file")}
      leftSection={<Paperclip size={15} />}
      value={value ?? null}
      onChange={(file) => onChange(file ?? undefined)}
    />
  );
}
