import { Checkbox, Group, Switch, Textarea } from "@mantine/core";
import type { Schemas } from "../../api";
import { t, verbatim } from "../../i18n";
import { FieldRow, NumberField, Section, SelectField, SwitchField, useField } from "../../kit";
import { AllowedNetworks } from "../AllowedNetworks";
import { toOptions } from "../fields";
import { useRecordingNote } from "../RecordSwitch";

const CLASSES: Record<Exclude<Schemas["NumberClass"], "stream" | "inbound">, string> = {
  domestic: t("Domestic"),
  mobile: t("Mobile"),
  international: t("International"),
  premium: t("Premium rate"),
  satellite: t("Satellite"),
  high_risk: t("High-risk countries"),
};

export const RECORDING: Record<Schemas["Recorded"], string> = {
  on_demand: t("On demand, with *1"),
  always: t("All calls"),
  never: t("Never"),
};

export function OutboundCalls() {
  const { value, error, onChange } = useField<string[] | null>("allow", { label: t("Allowed destinations") });
  return (
    <>
      <Switch
        label={t("Restrict outbound calls")}
        description={t("Otherwise the account's limits apply. Emergency calls always work.")}
        checked={Boolean(value)}
        onChange={(event) => onChange(event.currentTarget.checked ? ["domestic", "mobile"] : undefined)}
      />
      {value && (
        <Checkbox.Group label={t("Allowed destinations")} {...{ value, error, onChange }}>
          <Group my="xs">
            {toOptions(CLASSES).map((option) => (
              <Checkbox key={option.value} {...option} />
            ))}
          </Group>
        </Checkbox.Group>
      )}
    </>
  );
}

function CallBarring() {
  const label = t("Call barring");
  const { value, error, onChange } = useField<string[] | null>("call_barring", { label });
  const description = t(
    "One rule on each line; the first match decides. Start outside numbers with +. " +
      "X stands for a digit, and a final dot for further digits.",
  );
  return (
    <Textarea
      {...{ label, description, error }}
      rows={3}
      resize="vertical"
      spellCheck={false}
      placeholder={t("Example: {rules}", { rules: verbatim("\npermit +44[12].\ndeny +.") })}
      value={value?.join("\n") ?? ""}
      onChange={(event) => onChange(event.currentTarget.value.split("\n"))}
    />
  );
}

export function Permissions() {
  return (
    <Section title={t("Permissions")}>
      <OutboundCalls />
      <CallBarring />
      <SwitchField
        name="asks_pin"
        label={t("Ask for the PIN before outbound calls")}
        description={t("Set the PIN under Call handling.")}
      />
      <FieldRow>
        <NumberField name="calls" label={t("Concurrent call limit")} placeholder="10" />
        <SelectField
          name="record"
          label={t("Call recording")}
          placeholder={RECORDING.on_demand}
          description={useRecordingNote()}
          options={toOptions(RECORDING)}
        />
      </FieldRow>
      <AllowedNetworks of="extension" />
    </Section>
  );
}
