import { Checkbox, Group, Switch } from "@mantine/core";
import type { Schemas } from "../../api";
import { FieldRow, NumberField, Section, SelectField, SwitchField, useField } from "../../kit";
import { toOptions } from "../fields";
import { useRecordingNote } from "../RecordSwitch";

const CLASSES: Record<Exclude<Schemas["NumberClass"], "stream" | "inbound">, string> = {
  domestic: "Domestic",
  mobile: "Mobile",
  international: "International",
  premium: "Premium rate",
  satellite: "Satellite",
  high_risk: "High-risk countries",
};

const RECORDING: Record<Schemas["Recorded"], string> = {
  on_demand: "On demand, with *1",
  always: "All calls",
  never: "Never",
};

function OutboundCalls() {
  const { value, error, onChange } = useField<string[] | null>("allow", { label: "Allowed destinations" });
  return (
    <>
      <Switch
        label="Restrict outbound calls"
        description="Otherwise the account's limits apply. Emergency calls always work."
        checked={Boolean(value)}
        onChange={(event) => onChange(event.currentTarget.checked ? ["domestic", "mobile"] : undefined)}
      />
      {value && (
        <Checkbox.Group label="Allowed destinations" {...{ value, error, onChange }}>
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

export function Permissions() {
  return (
    <Section title="Permissions">
      <OutboundCalls />
      <SwitchField
        name="asks_pin"
        label="Ask for the PIN before outbound calls"
        description="Set the PIN under Call handling."
      />
      <FieldRow>
        <NumberField name="calls" label="Concurrent call limit" placeholder="10" />
        <SelectField
          name="record"
          label="Call recording"
          placeholder={RECORDING.on_demand}
          description={useRecordingNote()}
          options={toOptions(RECORDING)}
        />
      </FieldRow>
    </Section>
  );
}
