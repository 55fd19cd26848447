import { Truck } from "lucide-react";
import { type Schemas, api } from "../../api";
import { amountErrors, nameError } from "../../customers/account";
import { FieldRow, type FormState, MoneyField, NumberField, PickerField, TextField, plural } from "../../kit";
import { ResourceTable } from "../../system/ResourceTable";
import { ApiUrlField, KindControl, NameField, PrefixesField, StoredSecretField } from "../fields";
import { agingError, prefixesError, useIsUrlChanged } from "../fields";

type Supplier = Schemas["NumberSupplier"];

const PATH = "/v1/number-suppliers/{key}";
const KINDS = { telnyx: "Telnyx", twilio: "Twilio", email: "By e-mail" };

function ApiFields({ isTwilio, isNew }: { isTwilio: boolean; isNew: boolean }) {
  const isNeeded = useIsUrlChanged() || isNew;
  return (
    <>
      {isTwilio && <TextField name="account" label="Account SID" required placeholder="AC…" />}
      <StoredSecretField name="api_key" label={isTwilio ? "Auth token" : "API key"} isNeeded={isNeeded} />
      <FieldRow>
        <TextField
          name="connection"
          label={isTwilio ? "Twilio trunk SID" : "Connection ID"}
          placeholder="Created automatically"
          description="The supplier routes new numbers to it."
        />
        <ApiUrlField fallback={isTwilio ? "Twilio's public API" : "https://api.telnyx.com/v2"} />
      </FieldRow>
      {isTwilio ? (
        <TextField
          name="sms_url"
          label="SMS URL"
          description="The webhook URL of your SMS gateway. Without it, new numbers receive no SMS."
        />
      ) : (
        <TextField
          name="messaging_profile"
          label="Messaging profile ID"
          description="Without a profile, new numbers neither send nor receive SMS."
        />
      )}
      <FieldRow>
        <MoneyField
          name="max_monthly_cost"
          label="Highest monthly cost"
          placeholder="No limit"
          description="In the supplier's currency. Dearer numbers are not sold."
        />
        {!isTwilio && <MoneyField name="max_setup_cost" label="Highest set-up cost" placeholder="No limit" />}
      </FieldRow>
    </>
  );
}

function Fields({ form, isNew }: { form: FormState<Supplier>; isNew: boolean }) {
  const { name, kind, trunk, prefixes, aging_days, ported_cost } = form.values;
  const setKind = (next: string) => form.set("", { name, kind: next, trunk, prefixes, aging_days, ported_cost });
  return (
    <>
      {isNew && <KindControl label="Supplier" labels={KINDS} value={kind} onChange={setKind} />}
      {isNew && <NameField example="wholesale" />}
      {kind === "email" ? (
        <TextField
          name="email"
          label="E-mail address"
          type="email"
          required
          description="A supplier without an API gets port orders and releases at this address."
        />
      ) : (
        <ApiFields isTwilio={kind === "twilio"} isNew={isNew} />
      )}
      <PrefixesField description="The supplier is used for these numbers. Without a prefix, it is used for all." />
      <FieldRow>
        <PickerField name="trunk" kind="trunk" label="Inbound trunk" description="The supplier delivers calls on it." />
        <NumberField
          name="aging_days"
          label="Ageing period in days"
          description="A released number then goes back to the supplier."
        />
        <MoneyField
          name="ported_cost.monthly"
          label="Monthly cost of a ported number"
          placeholder="Not known"
          description="The inventory's report counts it."
        />
        {ported_cost?.monthly && (
          <PickerField
            name="ported_cost.currency"
            kind="currency"
            label="Currency"
            description="The supplier charges that cost in it."
            required
          />
        )}
      </FieldRow>
    </>
  );
}

export default function Suppliers() {
  return (
    <ResourceTable<Supplier>
      isPage
      list="/v1/number-suppliers"
      label="Number suppliers"
      noun="supplier"
      description="Tandem buys, ports and releases numbers at these carriers."
      icon={Truck}
      keyOf={(supplier) => supplier.name}
      columns={[
        { header: "Name", sort: "name", cell: (supplier) => supplier.name },
        { header: "Type", sort: "kind", cell: ({ kind = "email" }) => KINDS[kind] },
        { header: "Used for", cell: ({ prefixes }) => prefixes?.join(", ") || "All numbers" },
        { header: "Inbound trunk", secondary: true, cell: (supplier) => supplier.trunk },
        { header: "Ageing", align: "right", secondary: true, cell: (one) => plural(one.aging_days ?? 0, "day") },
      ]}
      blank={{ kind: "telnyx", aging_days: 30 }}
      validate={(supplier, saved) => ({
        name: !saved && nameError(supplier.name),
        prefixes: prefixesError(supplier.prefixes),
        aging_days: agingError(supplier.aging_days),
        ...amountErrors(supplier, "max_monthly_cost", "max_setup_cost", "ported_cost.monthly"),
      })}
      save={(supplier, isNew) => {
        const body = { ...supplier, ported_cost: supplier.ported_cost?.monthly ? supplier.ported_cost : undefined };
        return (isNew ? api.create : api.put)(PATH, { path: { key: body.name ?? "" }, body });
      }}
      remove={(key) => api.delete(PATH, { path: { key } })}
      absence="With a Telnyx or Twilio account, customers can order numbers that you do not hold yet."
      removal="A supplier can be deleted only while none of your numbers and ranges comes from it."
      fields={(_, isNew, form) => <Fields form={form} isNew={isNew} />}
    />
  );
}
