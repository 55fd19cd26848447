// The taxes and surcharges in `account.invoices` of the surrounding form.

import { Divider, Stack } from "@mantine/core";
import type { Schemas } from "../../api";
import { t } from "../../i18n";
import { FieldRow, MoneyField, MultiSelectField, SelectField, SwitchField, TextField } from "../../kit";
import { RowsField } from "../../kit/form/RowsField";

const ROWS_MAX = 16;

export const CHARGE_KINDS = [
  { value: "plan", label: t("Plans") },
  { value: "extensions", label: t("Extensions") },
  { value: "number", label: t("Numbers") },
  { value: "addon", label: t("Add-ons") },
  { value: "calls", label: t("Calls") },
  { value: "interstate_calls", label: t("Interstate calls") },
  { value: "intrastate_calls", label: t("Intrastate calls") },
  { value: "international_calls", label: t("International calls") },
  { value: "sms", label: "SMS" },
  { value: "one_time", label: t("One-time fees") },
  { value: "hardware", label: t("Hardware") },
  { value: "surcharge", label: t("Surcharges") },
];

const CATEGORIES = [
  { value: "standard", label: t("Standard") },
  { value: "zero_rated", label: t("Zero-rated") },
  { value: "exempt", label: t("Exempt") },
  { value: "outside_scope", label: t("Outside the scope of the tax") },
  { value: "export", label: t("Export") },
];

const UNITS = [
  { value: "number", label: t("Each phone number") },
  { value: "extension", label: t("Each extension") },
];

const placeField = (path: string) => <TextField name={`${path}.place`} label={t("Place")} w={100} />;

const taxFields = (path: string) => (
  <>
    <TextField name={`${path}.name`} label={t("Name of the tax")} required />
    <TextField name={`${path}.percent`} label={t("Percent")} rightSection="%" required w={110} />
    {placeField(path)}
    <div style={{ flex: 1, minWidth: 180 }}>
      <MultiSelectField name={`${path}.on`} label={t("Only on")} options={CHARGE_KINDS} />
    </div>
  </>
);

const surchargeFields = (path: string) => (
  <>
    <TextField name={`${path}.name`} label={t("Name of the surcharge")} required />
    <div style={{ width: 130 }}>
      <MoneyField name={`${path}.monthly`} label={t("Monthly amount")} required />
    </div>
    {placeField(path)}
    <Stack gap="xs" flex={1} miw={180}>
      <SelectField name={`${path}.per`} label={t("Charged for")} options={UNITS} required />
      <SwitchField name={`${path}.whole_months`} label={t("Whole months, not pro rata")} />
    </Stack>
  </>
);

export function TaxFields({ settings }: { settings: Schemas["Billing"] }) {
  const category = settings.tax_category ?? "standard";
  return (
    <>
      <Divider label={t("Further taxes and surcharges")} labelPosition="left" />
      <RowsField
        name="account.invoices.taxes"
        label={t("Tax")}
        addLabel={t("Add tax")}
        blank={{ name: "", percent: "" }}
        max={ROWS_MAX}
        fields={taxFields}
      />
      <RowsField
        name="account.invoices.surcharges"
        label={t("Surcharge")}
        addLabel={t("Add surcharge")}
        blank={{ name: "", monthly: "", per: "number" }}
        max={ROWS_MAX}
        fields={surchargeFields}
      />
      <FieldRow>
        <SelectField
          name="account.invoices.tax_category"
          label={t("Tax category")}
          description={t("Any other than the standard says why invoices have no tax.")}
          placeholder={CATEGORIES[0]?.label}
          options={CATEGORIES}
        />
        {category !== "standard" && (
          <TextField
            name="account.invoices.tax_exemption_reason"
            label={t("Exemption reason")}
            description={t("It is printed on each invoice.")}
            required={category === "exempt"}
          />
        )}
      </FieldRow>
    </>
  );
}
