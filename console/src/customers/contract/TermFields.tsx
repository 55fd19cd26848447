// The minimum term, the notice period and the bundles of minutes of the surrounding form's plan.

import { Box, Divider, Group, Text } from "@mantine/core";
import type { ReactNode } from "react";
import { t } from "../../i18n";
import { FieldRow, type FormErrors, MultiSelectField, NumberField, SelectField, TagsField, TextField } from "../../kit";
import { RowsField } from "../../kit/form/RowsField";
import { CLASS_OPTIONS, type Plan, nameError } from "../account";

const BUNDLES_MAX = 16;

const UNITS = [
  { value: "account", label: t("The account") },
  { value: "extension", label: t("Each extension") },
];

export function termErrors({ minute_bundles: all }: Plan): FormErrors {
  const bundles = all ?? [];
  const errors: FormErrors = {};
  for (const [index, { name, minutes, prefixes = [] }] of bundles.entries()) {
    const path = `minute_bundles.${index}`;
    const isRepeated = bundles.findIndex((other) => other.name === name) < index;
    errors[`${path}.name`] = nameError(name) || (isRepeated && t("This is already in use."));
    errors[`${path}.minutes`] = minutes === 0 && t("Enter at least {amount}.", { amount: 1 });
    errors[`${path}.prefixes`] =
      prefixes.some((prefix) => !/^\+\d{1,15}$/.test(prefix)) && t("Enter a plus and digits, such as +49.");
  }
  return errors;
}

export function TermFields(): ReactNode {
  return (
    <FieldRow>
      <NumberField
        name="minimum_months"
        label={t("Minimum term in months")}
        description={t("A change binds only new customers.")}
        placeholder={t("None")}
      />
      <NumberField
        name="notice_days"
        label={t("Notice period in days")}
        description={t("With one, customers can give notice themselves.")}
        placeholder={t("None")}
      />
    </FieldRow>
  );
}

const bundleFields = (path: string) => (
  <Group flex={1} miw={0} gap="xs" align="flex-start" pb="xs">
    <TextField name={`${path}.name`} label={t("Name")} required flex="1 1 140px" />
    <NumberField name={`${path}.minutes`} label={t("Minutes per month")} required flex="1 1 160px" />
    <Box flex="1 1 160px">
      <SelectField name={`${path}.per`} label={t("Given for")} placeholder={UNITS[0]?.label} options={UNITS} />
    </Box>
    <Box flex="1 1 220px">
      <MultiSelectField name={`${path}.classes`} label={t("Kinds of number")} options={CLASS_OPTIONS} />
    </Box>
    <Box flex="1 1 220px">
      <TagsField name={`${path}.prefixes`} label={t("Only these prefixes")} />
    </Box>
  </Group>
);

export function BundleFields(): ReactNode {
  return (
    <>
      <Divider label={t("Bundles of minutes")} labelPosition="left" />
      <Text size="sm" c="dimmed">
        {t(
          "A call uses them in this order, and then the free minutes. A bundle without kinds and prefixes covers " +
            "domestic numbers that are not mobile.",
        )}
      </Text>
      <RowsField
        name="minute_bundles"
        label={t("Bundle")}
        addLabel={t("Add bundle")}
        blank={{ name: "" }}
        max={BUNDLES_MAX}
        fields={bundleFields}
      />
    </>
  );
}
