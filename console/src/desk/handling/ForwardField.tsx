import { Autocomplete } from "@mantine/core";
import type { ReactElement } from "react";
import { t } from "../../i18n";
import { useField } from "../../kit";
import { usePhoneText } from "../../kit/form/PhoneField";
import { usePickerOptions } from "../../kit/form/pickerSources";
import type { ExtensionRef } from "./save";

const VOICEMAIL = "voicemail";

type Props = ExtensionRef & { name: string; label: string; placeholder?: string };

/** A forwarding target: voicemail, a suggested extension, or any number. */
export function ForwardField(props: Props): ReactElement {
  const { tenant, extension, name, label, placeholder = t("Not forwarded") } = props;
  const { value = "", error, onChange } = useField<string>(name, { label });
  const number = usePhoneText(value, onChange);
  const { options } = usePickerOptions("extension", number.value, tenant);
  const colleagues = options.filter((option) => option.value !== extension).map((option) => option.label);
  const change = (text: string): void =>
    [VOICEMAIL, t("Voicemail").toLowerCase()].includes(text.toLowerCase())
      ? onChange(VOICEMAIL)
      : number.onChange(text.split(" – ")[0] ?? "");
  return (
    <Autocomplete
      label={label}
      placeholder={placeholder}
      data={[t("Voicemail"), ...new Set(colleagues)]}
      limit={20}
      clearable
      clearButtonProps={{ "aria-label": t("Stop forwarding") }}
      value={value === VOICEMAIL ? t("Voicemail") : number.value}
      error={error}
      onChange={change}
      onBlur={number.onBlur}
    />
  );
}
