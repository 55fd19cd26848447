import { Textarea } from "@mantine/core";
import { Building2 } from "lucide-react";
import { useState } from "react";
import { type Schemas, api } from "../../api";
import { vatIdError } from "../../customers/account";
import { LogoField } from "../../customers/brand/LogoField";
import { PeppolIdField } from "../../customers/fields/PeppolIdField";
import { useOwnPrefix } from "../../customers/ownPrefix";
import { t } from "../../i18n";
import { FieldRow, NumberField, PickerField, TextField, useField } from "../../kit";
import { AddressFields, addressLine } from "../../kit/form/AddressFields";
import { ResourceTable } from "../ResourceTable";

const PATH = "/v1/issuers/{key}";

function AddressLines() {
  const props = { label: "Company name and address" };
  const { value = [], error, onChange } = useField<string[]>("address", props);
  return (
    <Textarea
      {...props}
      description="Invoices show these lines until you fill in the fields below, which e-invoices need."
      autosize
      minRows={3}
      error={error}
      value={value.join("\n")}
      onChange={({ currentTarget }) => onChange(currentTarget.value ? currentTarget.value.split("\n") : [])}
    />
  );
}

function Fields({ issuer, isNew }: { issuer: Schemas["Issuer"]; isNew: boolean }) {
  const [hasLines] = useState(Boolean(issuer.address?.length) && !issuer.postal_address);
  return (
    <>
      {isNew && <TextField name="name" label="Name" required placeholder="head-office" data-autofocus />}
      {hasLines && <AddressLines />}
      <AddressFields name="postal_address" required={!issuer.address?.length} />
      <FieldRow>
        <TextField name="vat_id" label="VAT ID" />
        <TextField name="registration_number" label="Company registration number" />
        <TextField name="iban" label="IBAN" />
        <TextField name="bic" label="BIC" />
      </FieldRow>
      <FieldRow>
        <TextField
          name="series.prefix"
          label={t("Prefix of invoice numbers")}
          description={t("Gives the issuer a number series of its own.")}
          placeholder="INV-"
        />
        {issuer.series?.prefix && <NumberField name="series.first" label={t("First number")} placeholder="1" />}
        <TextField
          name="currency"
          label={t("National currency")}
          description={t("An invoice in another currency also states its tax in this one.")}
          placeholder="EUR"
        />
        <PickerField
          name="timezone"
          kind="timeZone"
          label="Time zone"
          description="Invoices, credit notes and payments are dated in it."
          placeholder="That of each customer"
        />
      </FieldRow>
      <TextField name="email" label="E-mail address for questions" type="email" />
      <TextField name="telephone" label="Telephone for questions" description="Peppol requires it within Germany." />
      <PeppolIdField name="peppol_id" />
      <TextField name="foot" label="Footer" description="Further text at the bottom of each invoice." />
      <LogoField medium="print" />
    </>
  );
}

export function Issuers() {
  const prefix = useOwnPrefix();
  return (
    <ResourceTable<Schemas["Issuer"]>
      list="/v1/issuers"
      label="Invoice issuers"
      noun="invoice issuer"
      description="An issuer is your company as it appears on invoices. Each customer's account names its issuer."
      icon={Building2}
      keyOf={(issuer) => issuer.name}
      columns={[
        { header: "Name", sort: "name", cell: (issuer) => issuer.name },
        {
          header: "Address",
          cell: (one) => (one.postal_address ? addressLine(one.postal_address) : one.address?.join(", ")),
        },
        { header: "VAT ID", secondary: true, cell: (issuer) => issuer.vat_id },
        { header: "IBAN", secondary: true, cell: (issuer) => issuer.iban },
      ]}
      blank={{}}
      save={(issuer, isNew) => {
        const name = `${isNew ? prefix : ""}${issuer.name ?? ""}`;
        const address = issuer.address?.filter((line) => line.trim());
        // The server keeps a series, a currency, a time zone or a telephone that is omitted.
        const series = issuer.series?.prefix ? issuer.series : {};
        const { currency, timezone, telephone } = issuer;
        const cleared = { currency: currency ?? "", timezone: timezone ?? "", telephone: telephone ?? "" };
        const body = { ...issuer, name, address, series, ...cleared };
        return (isNew ? api.create : api.put)(PATH, { path: { key: name }, body });
      }}
      remove={(key) => api.delete(PATH, { path: { key } })}
      absence="Add your company's address before you invoice a customer."
      removal="An issuer that a customer's account names cannot be deleted."
      validate={(issuer) => ({ vat_id: vatIdError(issuer.vat_id) })}
      fields={(issuer, isNew) => <Fields issuer={issuer} isNew={isNew} />}
    />
  );
}
