// How the calls of a number, ring group or queue appear on phones.

import { Autocomplete } from "@mantine/core";
import { t, verbatim } from "../i18n";
import { FieldRow, Section, TextField, useField } from "../kit";

interface Labelled {
  caller_name_prefix?: string | null;
  alert_info?: string | null;
}

const TONES = verbatim(["Bellcore-dr2", "Bellcore-dr3", "Bellcore-dr4", "alert-external", "alert-group"]);

const PREFIX_MAX = 32;

/** A changed prefix gets the space that separates it from the caller's name. */
export function prefixOf({ caller_name_prefix: prefix }: Labelled, saved: Labelled): Labelled["caller_name_prefix"] {
  if (!prefix || prefix === saved.caller_name_prefix) return prefix;
  return prefix.endsWith(" ") || prefix.length >= PREFIX_MAX ? prefix : `${prefix} `;
}

/** The API keeps an omitted value, and removes an empty one. */
export const labelBody = (values: Labelled, saved: Labelled): Labelled => ({
  caller_name_prefix: prefixOf(values, saved) ?? (saved.caller_name_prefix && ""),
  alert_info: values.alert_info ?? (saved.alert_info && ""),
});

export function CallLabelSection() {
  const label = t("Distinctive ring");
  const { value, error, onChange } = useField<string>("alert_info", { label });
  return (
    <Section title={t("On the phones")} description={t("Colleagues see and hear what a call is about.")}>
      <FieldRow>
        <TextField
          name="caller_name_prefix"
          label={t("Caller name prefix")}
          description={t("Shown before the caller's name. A space is added after it.")}
          maxLength={PREFIX_MAX}
        />
        <Autocomplete
          {...{ label, error }}
          description={t("The ring tone's name, as your phones' manual gives it.")}
          data={TONES}
          value={value ?? ""}
          onChange={(next) => onChange(next || undefined)}
        />
      </FieldRow>
    </Section>
  );
}
