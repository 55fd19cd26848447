// The taxes and surcharges in `account.invoices` of the surrounding form.

import { ActionIcon, Button, Divider, Group, Stack } from "@mantine/core";
import { Plus, Trash2 } from "lucide-react";
import type { ReactNode } from "react";
import type { Schemas } from "../../api";
import { t } from "../../i18n";
import { FieldRow, MoneyField, MultiSelectField, SelectField, SwitchField, TextField, useField } from "../../kit";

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

interface RowsProps {
  name: string;
  label: string;
  addLabel: string;
  blank: object;
  fields: (path: string) => ReactNode;
}

/** Removing the last row leaves an empty list, because the server keeps a list that is omitted. */
function Rows({ name, label, addLabel, blank, fields }: RowsProps) {
  const { value, onChange } = useField<object[] | null>(name, { label });
  const rows = value ?? [];
  return (
    <>
      {rows.map((_, index) => (
        <Group key={index} role="group" aria-label={`${label} ${index + 1}`} gap="xs" align="flex-start">
          {fields(`${name}.${index}`)}
          <ActionIcon
            variant="default"
            size="input-sm"
            mt={25}
            aria-label={t("Remove")}
            onClick={() => onChange(rows.filter((_row, at) => at !== index))}
          >
            <Trash2 size={16} />
          </ActionIcon>
        </Group>
      ))}
      <Group>
        <Button
          variant="default"
          leftSection={<Plus size={16} />}
          disabled={rows.length >= ROWS_MAX}
          onClick={() => onChange([...rows, blank])}
        >
          {addLabel}
        </Button>
      </Group>
    </>
  );
}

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
      <Rows
        name="account.invoices.taxes"
        label={t("Tax")}
        addLabel={t("Add tax")}
        blank={{ name: "", percent: "" }}
        fields={taxFields}
      />
      <Rows
        name="account.invoices.surcharges"
        label={t("Surcharge")}
        addLabel={t("Add surcharge")}
        blank={{ name: "", monthly: "", per: "number" }}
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
