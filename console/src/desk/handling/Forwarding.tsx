import { Fieldset, Switch } from "@mantine/core";
import type { ReactElement } from "react";
import { t } from "../../i18n";
import { DurationField, FieldRow, Section, SwitchField, useField } from "../../kit";
import { PhoneListField } from "../../kit/form/PhoneField";
import { AdminFields } from "../../kit/rights";
import { ForwardField } from "./ForwardField";
import type { CallHandling, ExtensionRef } from "./save";

function Forwards({ name, ...field }: ExtensionRef & { name: string; placeholder?: string }): ReactElement {
  return (
    <FieldRow>
      <ForwardField {...field} name={`${name}.always`} label={t("All calls")} />
      <ForwardField {...field} name={`${name}.busy`} label={t("When busy")} />
      <ForwardField {...field} name={`${name}.no_answer`} label={t("When unanswered")} />
      <DurationField
        name={`${name}.after`}
        label={t("Ring time before forwarding")}
        placeholder={field.placeholder ?? "20"}
      />
      <ForwardField {...field} name={`${name}.unreachable`} label={t("When no phone is online")} />
    </FieldRow>
  );
}

function InternalForwards(path: ExtensionRef): ReactElement {
  const label = t("Forwarding of internal calls");
  const { value, error, onChange } = useField<CallHandling["forward_internal"]>("forward_internal", { label });
  return (
    <>
      <Switch
        label={t("Forward internal calls differently")}
        error={error}
        checked={Boolean(value)}
        onChange={(event) => onChange(event.currentTarget.checked ? {} : undefined)}
      />
      {value && (
        <Fieldset legend={label}>
          <Forwards {...path} name="forward_internal" placeholder={t("As above")} />
        </Fieldset>
      )}
    </>
  );
}

export function Forwarding(path: ExtensionRef): ReactElement {
  return (
    <Section title={t("Call forwarding")} description={t("Choose voicemail or a colleague, or type a number.")}>
      <Forwards {...path} name="forward" />
      <AdminFields>
        <PhoneListField
          name="forward_except"
          label={t("Forwarding exceptions")}
          description={t("These callers ring through when all calls are forwarded. Add “internal” for all colleagues.")}
          placeholder={t("Add a number")}
          suggestions={["internal"]}
        />
      </AdminFields>
      <InternalForwards {...path} />
      <SwitchField
        name="one_call"
        label={t("Disable call waiting")}
        description={t("A second caller gets a busy signal.")}
      />
    </Section>
  );
}
