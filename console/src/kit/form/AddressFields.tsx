// A structured postal address. The kit's index leaves it out, to keep it off the first load.

import { Input } from "@mantine/core";
import { useEffect } from "react";
import type { Schemas } from "../../api";
import { language, t } from "../../i18n";
import { FieldRow, useField } from "./Form";
import { SelectField, TextField } from "./fields";

type Address = Schemas["PostalAddress"];

const NAMES = new Intl.DisplayNames(language, { type: "region", fallback: "none" });
const LETTERS = [..."ABCDEFGHIJKLMNOPQRSTUVWXYZ"];
/** Browsers name these regions, but ISO 3166-1 does not assign their codes. */
const UNASSIGNED = /AC|CP|CQ|DG|EA|EU|EZ|IC|QO|TA|UN|X[^K]|ZZ/;

const REGIONS = LETTERS.flatMap((first) => LETTERS.map((second) => first + second))
  .filter((code) => NAMES.of(code) && !UNASSIGNED.test(code) && new Intl.Locale(`en-${code}`).region === code)
  .map((value) => ({ value, label: NAMES.of(value) ?? value }))
  .sort((a, b) => a.label.localeCompare(b.label));

export function addressLine({ name, street, postcode = "", city = "", country }: Address): string {
  return [name, street, `${postcode} ${city}`.trim(), country && NAMES.of(country)].filter(Boolean).join(", ");
}

/** The address at the path `name`. An optional address must be complete once it has any part. */
export function AddressFields(props: { name: string; required?: boolean }) {
  const { value, error, onChange } = useField<Address | null>(props.name, { label: t("The address") });
  const isStarted = Object.values(value ?? {}).some(Boolean);
  const required = props.required || isStarted;
  useEffect(() => {
    if (value && !isStarted) onChange(undefined);
  });
  const part = (name: keyof Address) => `${props.name}.${name}`;
  return (
    <>
      <TextField name={part("name")} label={t("Legal name")} required={required} />
      <FieldRow>
        <TextField name={part("street")} label={t("Street")} required={required} />
        <TextField name={part("street_2")} label={t("Floor, suite or building")} />
        <TextField name={part("postcode")} label={t("Postcode")} />
        <TextField name={part("city")} label={t("City")} required={required} />
        <TextField name={part("region")} label={t("State or province")} />
        <SelectField name={part("country")} label={t("Country")} options={REGIONS} {...{ required }} clearable />
      </FieldRow>
      {error && <Input.Error role="alert">{error}</Input.Error>}
    </>
  );
}
