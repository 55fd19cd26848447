import { Switch } from "@mantine/core";
import { t } from "../i18n";
import { useField } from "../kit";

/** The `dtmf_fallback` of an extension or a trunk. */
export function DtmfTonesSwitch() {
  const { value, onChange } = useField<string>("dtmf_fallback");
  return (
    <Switch
      label={t("Send DTMF as tones")}
      description={t("Without RFC 4733, tones replace SIP INFO.")}
      checked={value === "inband"}
      onChange={(event) => onChange(event.currentTarget.checked ? "inband" : "info")}
    />
  );
}
