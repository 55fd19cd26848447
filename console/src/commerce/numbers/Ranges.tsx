import { Rows3 } from "lucide-react";
import { type Schemas, api, useAll } from "../../api";
import { amountError, nameError } from "../../customers/account";
import { nameOptions } from "../../customers/fields/PricingFields";
import { FieldRow, MoneyField, NumberField, PickerField, SelectField, TextField, TextLink } from "../../kit";
import { formatMoney, formatNumber, formatPhone, plural, toE164 } from "../../kit";
import { ResourceTable } from "../../system/ResourceTable";
import { NameField, agingError } from "../fields";
import { RangesImport } from "./RangesImport";

type Range = Schemas["NumberRange"];

const PATH = "/v1/number-ranges/{key}";

const endsOf = ({ first = "", last = "" }: Range) => ({ first: toE164(first), last: toE164(last) });

function endErrors(range: Range) {
  const { first, last } = endsOf(range);
  const formError = (number: string) =>
    !/^\+[1-9]\d{3,14}$/.test(number) && "Start with + and the country code, as in +442079460100.";
  const orderError =
    (last.length !== first.length && "Use as many digits as the first number has.") ||
    (last < first && "The last number cannot be lower than the first.");
  return { first: formError(first), last: formError(last) || (!formError(first) && orderError) };
}

function sizeOf(range: Range): number | undefined {
  const { first, last } = endsOf(range);
  return Object.values(endErrors(range)).some(Boolean) ? undefined : Number(last) - Number(first) + 1;
}

function Fields({ range, isNew }: { range: Range; isNew: boolean }) {
  const suppliers = useAll("/v1/number-suppliers", { live: false }).data ?? [];
  const size = sizeOf(range);
  return (
    <>
      {isNew && <NameField example="london" />}
      <FieldRow>
        <TextField name="first" label="First number" required placeholder="+442079460100" inputMode="tel" />
        <TextField
          name="last"
          label="Last number"
          required
          placeholder="+442079460199"
          inputMode="tel"
          description={size && plural(size, "number")}
        />
        <TextField name="locality" label="Locality" description="Customers see it beside the numbers." />
        <NumberField
          name="aging_days"
          label="Ageing period in days"
          description="Only its former customer can order a released number for this long."
        />
      </FieldRow>
      <FieldRow columns={3}>
        <SelectField
          name="supplier"
          label="Hosted at"
          placeholder="Own range"
          options={nameOptions(suppliers)}
          clearable
        />
        <MoneyField name="monthly_cost" label="Monthly cost per number" currency={range.currency} />
        <PickerField name="currency" kind="currency" label="Currency" required={Number(range.monthly_cost) > 0} />
      </FieldRow>
    </>
  );
}

export function Ranges() {
  return (
    <ResourceTable<Range>
      list="/v1/number-ranges"
      label="Number ranges"
      noun="range"
      description="Blocks of numbers that you hold. Customers can order a number once a product prices it."
      icon={Rows3}
      keyOf={(range) => range.name}
      columns={[
        { header: "Name", sort: "name", cell: (range) => range.name },
        { header: "Numbers", sort: "first", cell: (one) => `${formatPhone(one.first)} to ${formatPhone(one.last)}` },
        { header: "Size", align: "right", cell: (range) => formatNumber(sizeOf(range)) },
        { header: "Locality", sort: "locality", secondary: true, cell: (range) => range.locality },
        { header: "Hosted at", sort: "supplier", secondary: true, cell: (range) => range.supplier },
        {
          header: "Cost per number",
          align: "right",
          secondary: true,
          cell: (range) => formatMoney(range.monthly_cost, range.currency),
        },
      ]}
      blank={{ aging_days: 30 }}
      validate={(range, saved) => ({
        name: !saved && nameError(range.name),
        ...endErrors(range),
        aging_days: agingError(range.aging_days),
        monthly_cost: amountError(range.monthly_cost),
      })}
      save={(range, isNew) =>
        (isNew ? api.create : api.put)(PATH, { path: { key: range.name ?? "" }, body: { ...range, ...endsOf(range) } })
      }
      remove={(key) => api.delete(PATH, { path: { key } })}
      absence={
        <>
          Add a block that your carrier routes to you, or buy numbers on demand from a{" "}
          <TextLink href="/number-suppliers">supplier</TextLink>.
        </>
      }
      removal="Its free numbers can no longer be ordered. Customers keep the numbers that they have."
      fields={(range, isNew) => <Fields range={range} isNew={isNew} />}
    >
      <RangesImport />
    </ResourceTable>
  );
}
