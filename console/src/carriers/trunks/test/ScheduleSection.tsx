import { Switch } from "@mantine/core";
import type { ReactNode } from "react";
import { DurationField, FieldRow, MoneyField, NumberField, Section, useField } from "../../../kit";
import type { Trunk } from "../model";
import { DidFields } from "./DidFields";
import { useCurrency } from "./useCurrency";

export function ScheduleSection({ trunk, saved }: { trunk: Trunk; saved: Trunk }): ReactNode {
  const { value, onChange } = useField<Trunk["test"]>("test");
  const currency = useCurrency(trunk);
  return (
    <Section title="Scheduled test">
      <Switch
        label="Repeat the trunk test"
        description="A failure raises an alert. At a daily limit, the test pauses until midnight UTC."
        checked={Boolean(value)}
        onChange={(event) => onChange(event.currentTarget.checked ? (saved.test ?? { every: "1h" }) : undefined)}
      />
      {value && (
        <>
          <DidFields prefix="test." />
          <FieldRow columns={3}>
            <DurationField name="test.every" label="Interval" description="If empty, one hour." />
            <NumberField
              name="test.daily_calls"
              label="Daily call limit"
              placeholder="300"
              description="About 11 per run on three nodes."
            />
            <MoneyField
              name="test.daily_cost"
              label="Daily cost limit"
              placeholder="No limit"
              currency={currency}
              description="By the trunk's rate decks."
            />
          </FieldRow>
        </>
      )}
    </Section>
  );
}
