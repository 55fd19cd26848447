// The bank accounts that the provider's staff have named.

import { Landmark } from "lucide-react";
import type { ReactNode } from "react";
import { type Schemas, api, useAll } from "../../api";
import { nameError } from "../../customers/account";
import { nameOptions } from "../../customers/fields/PricingFields";
import { FieldRow, PickerField, SelectField, TextField } from "../../kit";
import { tenantName } from "../../kit/names";
import { ResourceTable } from "../../system/ResourceTable";
import { NameField } from "../fields";

const PATH = "/v1/bank-accounts/{key}";

function Fields({ isNew }: { isNew: boolean }) {
  const issuers = useAll("/v1/issuers", { live: false }).data ?? [];
  return (
    <>
      {isNew && <NameField example="main" description="The journal has it from the next import on." />}
      <TextField name="number" label="IBAN or account number" description="Tandem recognises its statements by it." />
      <PickerField name="currency" kind="currency" label="Currency" required />
      <FieldRow>
        <SelectField
          name="issuer"
          label="Issuer"
          placeholder="The one with this IBAN"
          options={nameOptions(issuers)}
          clearable
        />
        <PickerField name="reseller" kind="tenant" label="Reseller" placeholder="The provider's own account" />
      </FieldRow>
    </>
  );
}

export function BankAccounts(): ReactNode {
  return (
    <ResourceTable<Schemas["BankAccount"]>
      list="/v1/bank-accounts"
      label="Named accounts"
      noun="bank account"
      description="A named account takes over the books of its number, or the only ones in its currency."
      icon={Landmark}
      keyOf={(account) => account.name}
      columns={[
        { header: "Name", sort: "name", cell: (account) => account.name },
        { header: "Number", cell: (account) => account.number },
        { header: "Currency", cell: (account) => account.currency },
        { header: "Issuer", secondary: true, cell: (account) => account.issuer },
        { header: "Owner", secondary: true, cell: ({ reseller }) => (reseller ? tenantName(reseller) : "Provider") },
      ]}
      blank={{}}
      validate={({ name }, saved) => ({ name: !saved && nameError(name) })}
      save={(body, isNew) => (isNew ? api.create : api.put)(PATH, { path: { key: body.name ?? "" }, body })}
      remove={(key) => api.delete(PATH, { path: { key } })}
      absence="An import names an account after its number, or else after its currency."
      removal="The account's books and its imported lines stay."
      fields={(_, isNew) => <Fields isNew={isNew} />}
    />
  );
}
