// The form of each kind of product.

import { Divider, Switch } from "@mantine/core";
import type { Schemas } from "../../api";
import { ChargedFields } from "../../customers/contract/ChargedFields";
import { FEATURES } from "../../customers/planFeatures";
import { DurationField, FieldRow, type FormState, MoneyField, MultiSelectField, NumberField } from "../../kit";
import { PickerField, SwitchField, TextField } from "../../kit";
import { ModelFields } from "../../pbx/phones/ModelFields";
import { KindControl, NameField, PrefixesField } from "../fields";

export type Product = Schemas["Product"];

export const PRODUCT_KINDS = { number: "Number", addon: "Add-on", hardware: "Handset" };

const EXAMPLES = {
  number: ["uk-local", "UK local number"],
  addon: ["ivr", "IVR menus"],
  hardware: ["t54w", "Yealink T54W"],
} as const;

function AddonFields({ form }: { form: FormState<Product> }) {
  const { recording } = form.values;
  return (
    <>
      <MultiSelectField
        name="features"
        label="Features"
        description="Once an add-on or a plan lists a feature, only customers that have one of those can use it."
        options={FEATURES}
      />
      <Switch
        label="Includes call recording"
        checked={Boolean(recording)}
        onChange={(event) => form.set("recording", event.currentTarget.checked ? {} : undefined)}
      />
      {recording && (
        <FieldRow columns={3}>
          <NumberField name="recording.at_once" label="Concurrent recordings" placeholder="No limit" />
          <NumberField name="recording.minutes_monthly" label="Minutes per 30 days" placeholder="No limit" />
          <DurationField name="recording.keep" label="Delete after" placeholder="Never" />
        </FieldRow>
      )}
    </>
  );
}

function PriceFields({ product: { kind, currency, setup, monthly } }: { product: Product }) {
  const isOneTime = kind === "hardware";
  return (
    <>
      <Divider label="List prices" labelPosition="left" />
      <FieldRow>
        <PickerField name="currency" kind="currency" label="Currency" required />
        <MoneyField name="setup" label={isOneTime ? "Price" : "Set-up fee"} currency={currency} />
        {!isOneTime && <MoneyField name="monthly" label="Monthly fee" currency={currency} />}
        {kind === "number" && <MoneyField name="porting" label="Porting fee" currency={currency} />}
      </FieldRow>
      {!isOneTime && <ChargedFields />}
      {kind === "addon" && <SwitchField name="per_extension" label="Charge the monthly fee for each extension" />}
      <Divider label="Prices for resellers, if they differ" labelPosition="left" />
      <FieldRow>
        <MoneyField name="reseller_setup" label="Wholesale, once" currency={currency} placeholder={setup ?? "0.00"} />
        {!isOneTime && (
          <MoneyField
            name="reseller_monthly"
            label="Wholesale per month"
            currency={currency}
            placeholder={monthly ?? "0.00"}
          />
        )}
      </FieldRow>
    </>
  );
}

export function ProductFields({ form, isNew }: { form: FormState<Product>; isNew: boolean }) {
  const { kind = "number", name, title, description, currency, setup } = form.values;
  const setKind = (next: string) => form.set("", { kind: next, name, title, description, currency, setup });
  const [exampleName, exampleTitle] = EXAMPLES[kind];
  return (
    <>
      {isNew && <KindControl label="Type" labels={PRODUCT_KINDS} value={kind} onChange={setKind} />}
      <FieldRow columns={isNew ? 2 : 1}>
        {isNew && <NameField example={exampleName} description="Orders refer to it. It cannot change." />}
        <TextField name="title" label="Title" placeholder={exampleTitle} description="The shop and invoices show it." />
      </FieldRow>
      <TextField name="description" label="Description" />
      {kind === "number" && (
        <PrefixesField description="The product with the longest matching prefix prices a number. None matches all." />
      )}
      {kind === "addon" && <AddonFields form={form} />}
      {kind === "hardware" && <ModelFields required />}
      <PriceFields product={form.values} />
      <SwitchField name="hidden" label="Stop selling" description="Customers that have the product keep it." />
    </>
  );
}
