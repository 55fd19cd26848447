// A queue's settings for the agent's bar and the wallboard.

import { Switch } from "@mantine/core";
import { t, verbatim } from "../../i18n";
import { FieldRow, NumberField, Section, TagsField, TextField, useFormContext } from "../../kit";
import { AdminFields } from "../../kit/rights";
import { BoundGreeting } from "../routing/BranchFields";
import type { Queue } from "./queue";

const PLACEHOLDERS = verbatim("{caller}, {dialled}, {queue}, {agent}, {call}");

/** The API keeps an omitted value, and removes an empty one. */
export const workplaceBody = (values: Pick<Queue, "survey" | "screen_pop" | "thresholds">, saved: Queue) => ({
  survey: values.survey ?? (saved.survey && ""),
  screen_pop: values.screen_pop ?? (saved.screen_pop && ""),
  thresholds: values.thresholds ?? (saved.thresholds && {}),
});

function Survey() {
  // A second `useField` of this path would replace the question's label and its `required`.
  const { values, set } = useFormContext();
  const isOn = typeof (values as Queue).survey === "string";
  return (
    <>
      <Switch
        label={t("Survey")}
        description={t("After the agent hangs up, the caller rates the call with a key from 1 to 5.")}
        checked={isOn}
        onChange={(event) => set("survey", event.currentTarget.checked ? "" : undefined)}
      />
      {isOn && (
        <BoundGreeting name="survey" label={t("Question")} description={t("Record your own question.")} required />
      )}
    </>
  );
}

export function WorkplaceFields() {
  return (
    <>
      <Section title={t("During and after a call")}>
        <TagsField
          name="outcomes"
          label={t("Outcome codes")}
          description={t("The agent chooses one for each call. Press Enter after each code.")}
        />
        <AdminFields>
          <TextField
            name="screen_pop"
            type="url"
            label={t("Screen pop")}
            description={t("A web page for the agent. Placeholders: {names}", { names: PLACEHOLDERS })}
            placeholder="https://crm.example.com/search?phone={caller}"
          />
        </AdminFields>
        <Survey />
      </Section>
      <Section title={t("Thresholds")} description={t("The wallboard marks a queue that reaches one.")}>
        <FieldRow columns={3}>
          <NumberField name="thresholds.waiting" label={t("Waiting callers")} placeholder={t("None")} />
          <NumberField name="thresholds.wait_s" label={t("Wait in seconds")} placeholder={t("None")} />
          <NumberField
            name="thresholds.service_level_percent"
            label={t("Service level below (%)")}
            placeholder={t("None")}
            max={100}
          />
        </FieldRow>
      </Section>
    </>
  );
}
