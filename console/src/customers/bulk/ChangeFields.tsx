import { Divider } from "@mantine/core";
import type { ReactNode } from "react";
import { t } from "../../i18n";
import { MultiPickerField, PickerField, SelectField, SwitchField, TextAreaField, TextField } from "../../kit";
import { RowsField } from "../../kit/form/RowsField";
import { toOptions } from "../../pbx/fields";
import { LIMIT_LABELS, PLAN_ACTIONS, type Values } from "./values";

function LimitFields({ path, isCredit }: { path: string; isCredit: boolean }): ReactNode {
  return (
    <>
      <SelectField name={`${path}.key`} label={t("Limit")} options={toOptions(LIMIT_LABELS)} required />
      <TextField
        name={`${path}.value`}
        label={t("Value")}
        inputMode="decimal"
        placeholder={isCredit ? undefined : t("No limit")}
        required={isCredit}
        w={140}
      />
    </>
  );
}

export function ChangeFields({ values: { planAction, limits, notify } }: { values: Values }): ReactNode {
  const unchanged = t("Unchanged");
  const isCredit = (path: string) => limits[Number(path.split(".")[1])]?.key === "credit_limit";
  return (
    <>
      <SelectField
        name="planAction"
        label={t("Plans")}
        options={toOptions(PLAN_ACTIONS)}
        placeholder={unchanged}
        clearable
      />
      {planAction === "some" && (
        <MultiPickerField
          name="replaces"
          kind="plan"
          label={t("Plans that end")}
          description={t("A customer with none of them keeps its plans.")}
          required
        />
      )}
      {planAction && (
        <MultiPickerField name="plans" kind="plan" label={t("New plans")} required={planAction === "add"} />
      )}
      <PickerField name="rate_deck" kind="rateDeck" label={t("Rate deck")} placeholder={unchanged} />
      <RowsField
        name="limits"
        label={t("Limit")}
        addLabel={t("Change a limit")}
        blank={{}}
        max={Object.keys(LIMIT_LABELS).length}
        fields={(path) => <LimitFields path={path} isCredit={isCredit(path)} />}
      />
      <Divider />
      <TextField
        name="start"
        type="date"
        max="9999-12-31"
        label={t("First day")}
        description={t("In each customer's time zone. Without a day, the change applies at once.")}
      />
      <SwitchField name="notify" label={t("Send each customer a notice")} />
      {notify && (
        <TextAreaField
          name="message"
          label={t("Message")}
          description={t("The e-mail also names the day and the new terms.")}
        />
      )}
    </>
  );
}
