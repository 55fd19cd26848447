import { Divider, Text } from "@mantine/core";
import { Percent } from "lucide-react";
import type { ReactNode } from "react";
import { type Schemas, api, useAll } from "../../api";
import { nameError } from "../../customers/account";
import { CHARGE_KINDS } from "../../customers/fields/TaxFields";
import { FieldRow, type FormErrors, MultiSelectField, SwitchField, TagsField, TextField, formatDate } from "../../kit";
import { RowsField } from "../../kit/form/RowsField";
import { Detail } from "../../shop/Detail";
import { ResourceTable } from "../../system/ResourceTable";

type TaxRule = Schemas["TaxRule"];

const RATES_MAX = 64;

function errorsOf({ name, place = "", rates = [] }: TaxRule, saved?: TaxRule): FormErrors {
  const errors: FormErrors = {
    name: !saved && nameError(name),
    place: !/^[A-Z]{2}(-.+)?$/.test(place) && "Enter a place such as DE or US-TX.",
    rates: rates.length === 0 && "Add a rate.",
  };
  for (const [index, { from, percent }] of rates.entries()) {
    const isRepeated = rates.findIndex((other) => (other.from ?? "") === (from ?? "")) < index;
    errors[`rates.${index}.from`] = isRepeated && (from ? "Another rate has this date." : "Enter the first day.");
    errors[`rates.${index}.percent`] =
      !(/^\d+(\.\d{1,6})?$/.test(percent) && Number(percent) <= 100) && "Enter 0 to 100.";
  }
  return errors;
}

/** The server takes the rates only in the order of their dates, and refuses the value of a hidden field. */
function save({ name = "", title, reverse_charge: isReversed, ...rule }: TaxRule, isNew: boolean) {
  const rates = [...(rule.rates ?? [])].sort((a, b) => (a.from ?? "").localeCompare(b.from ?? ""));
  const body = { ...rule, name, rates, ...(rule.general ? { reverse_charge: isReversed } : { title }) };
  return (isNew ? api.create : api.put)("/v1/tax-rules/{key}", { path: { key: name }, body });
}

function rateCell({ rates = [] }: TaxRule) {
  const today = new Date().toISOString().slice(0, 10);
  const present = rates.filter(({ from }) => (from ?? "") <= today).at(-1);
  const next = rates.find(({ from }) => (from ?? "") > today);
  return (
    <>
      {present ? `${Number(present.percent)}%` : "None yet"}
      <Detail>{next && `${Number(next.percent)}% from ${formatDate(next.from, "UTC")}`}</Detail>
    </>
  );
}

const taxCell = ({ name, title, general, reverse_charge: isReversed }: TaxRule) => (
  <>
    {general ? "VAT or GST" : title || name}
    <Detail>{isReversed && "Reverse charge with a VAT ID"}</Detail>
  </>
);

const placeCell = ({ place, postcodes = [] }: TaxRule) => (
  <>
    {place}
    <Detail>{postcodes.join(", ")}</Detail>
  </>
);

const chargesCell = ({ on = [] }: TaxRule) =>
  on.map((kind) => CHARGE_KINDS.find(({ value }) => value === kind)?.label ?? kind).join(", ") || "All charges";

const rateFields = (path: string) => (
  <>
    <TextField name={`${path}.percent`} label="Percent" inputMode="decimal" rightSection="%" required w={130} />
    <TextField name={`${path}.from`} type="date" label="First day" max="9999-12-31" w={170} />
  </>
);

function Fields({ rule, isNew }: { rule: TaxRule; isNew: boolean }): ReactNode {
  const issuers = useAll("/v1/issuers", { live: false }).data ?? [];
  return (
    <>
      <FieldRow>
        <TextField name="name" label="Name" placeholder="texas" disabled={!isNew} required data-autofocus />
        <TextField name="place" label="Place" placeholder="US-TX" description="A country, or its region." required />
      </FieldRow>
      <SwitchField name="general" label="VAT or GST" description="The rule replaces each customer's own tax rate." />
      {rule.general ? (
        <SwitchField
          name="reverse_charge"
          label="Reverse charge"
          description="A customer with a VAT ID owes the tax itself. Leave it off for the issuer's own country."
        />
      ) : (
        <TextField
          name="title"
          label="Title"
          placeholder={rule.name}
          description="Invoices print it. Of the rules with one title, that with the narrowest place applies."
        />
      )}
      <Divider label="Rates" labelPosition="left" />
      <Text size="sm" c="dimmed">
        Each rate lasts until the next, and 0 ends the tax. The first needs no date.
      </Text>
      <RowsField
        name="rates"
        label="Rate"
        addLabel="Add rate"
        blank={{ percent: "" }}
        max={RATES_MAX}
        fields={rateFields}
      />
      <Divider label="Scope" labelPosition="left" />
      <FieldRow>
        <TagsField name="postcodes" label="Only these postcodes" description="Their first characters are enough." />
        <MultiSelectField name="on" label="Only on" description="If empty, all charges." options={CHARGE_KINDS} />
        <TagsField name="on_taxes" label="Also on these taxes" description="The titles of other taxes." />
        <MultiSelectField
          name="issuers"
          label="Invoice issuers"
          description="If empty, all of yours and none of a reseller."
          options={issuers.map(({ name = "" }) => ({ value: name, label: name }))}
        />
      </FieldRow>
    </>
  );
}

export default function TaxRules(): ReactNode {
  return (
    <ResourceTable<TaxRule>
      isPage
      list="/v1/tax-rules"
      label="Tax rules"
      noun="tax rule"
      description="A rule taxes all customers whose postal address is in its place. Enter a new rate ahead of time."
      icon={Percent}
      keyOf={(rule) => rule.name}
      columns={[
        { header: "Name", sort: "name", cell: (rule) => rule.name },
        { header: "Tax", cell: taxCell },
        { header: "Place", sort: "place", cell: placeCell },
        { header: "Applies to", secondary: true, cell: chargesCell },
        { header: "Rate", align: "right", cell: rateCell },
      ]}
      blank={{ rates: [{ percent: "" }] }}
      validate={errorsOf}
      save={save}
      remove={(key) => api.delete("/v1/tax-rules/{key}", { path: { key } })}
      absence="Each customer has only the taxes of its own account settings."
      removal="New charges no longer have this tax. To end it on a date, add a rate of 0 instead."
      fields={(rule, isNew) => <Fields {...{ rule, isNew }} />}
    />
  );
}
