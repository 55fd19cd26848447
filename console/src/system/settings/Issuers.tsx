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

const TEXTS = {
  add: t("Add invoice issuer"),
  saved: t("Invoice issuer saved"),
  deleted: t("Invoice issuer deleted"),
  empty: t("No invoice issuers yet"),
  edit: (name?: string) => t("Edit invoice issuer {name}", { name }),
  confirmDelete: (name?: string) => t("Delete invoice issuer {name}?", { name }),
};

const PATH = "/v1/issuers/{key}";

function AddressLines() {
  const props = { label: t("Company name and address") };
  const { value = [], error, onChange } = useField<string[]>("address", props);
  return (
    <Textarea
      {...props}
      description={t("Invoices show these lines until you fill in the fields below, which e-invoices need.")}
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
      {isNew && <TextField name="name" label={t("Name")} required placeholder={t("head-office")} data-autofocus />}
      {hasLines && <AddressLines />}
      <AddressFields name="postal_address" required={!issuer.address?.length} />
      <FieldRow>
        <TextField name="vat_id" label="VAT ID" />
        <TextField name="registration_number" label={t("Company registration number")} />
        <TextField name="iban" label="IBAN" />
        <TextField name="bic" label="BIC" />
        <TextField name="sepa.creditor_id" label={t("Creditor identifier")} placeholder="DE98ZZZ09999999999" />
        {issuer.sepa?.creditor_id && (
          <NumberField name="sepa.notice_days" label={t("Days of notice")} placeholder="14" />
        )}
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
          label={t("Time zone")}
          description={t("Invoices, credit notes and payments are dated in it.")}
          placeholder={t("That of each customer")}
        />
      </FieldRow>
      <TextField name="email" label={t("E-mail address for questions")} type="email" />
      <TextField
        name="telephone"
        label={t("Telephone for questions")}
        description={t("Peppol requires it within Germany.")}
      />
      <PeppolIdField name="peppol_id" />
      <TextField name="foot" label={t("Footer")} description={t("Further text at the bottom of each invoice.")} />
      <LogoField medium="print" />
    </>
  );
}

export function Issuers() {
  const prefix = useOwnPrefix();
  return (
    <ResourceTable<Schemas["Issuer"]>
      list="/v1/issuers"
      label={t("Invoice issuers")}
      texts={TEXTS}
      description={t("An issuer is your company as it appears on invoices. Each customer's account names its issuer.")}
      icon={Building2}
      keyOf={(issuer) => issuer.name}
      columns={[
        { header: t("Name"), sort: "name", cell: (issuer) => issuer.name },
        {
          header: t("Address"),
          cell: (one) => (one.postal_address ? addressLine(one.postal_address) : one.address?.join(", ")),
        },
        { header: "VAT ID", secondary: true, cell: (issuer) => issuer.vat_id },
        { header: "IBAN", secondary: true, cell: (issuer) => issuer.iban },
      ]}
      blank={{}}
      save={(issuer, isNew) => {
        const name = `${isNew ? prefix : ""}${issuer.name ?? ""}`;
        const address = issuer.address?.filter((line) => line.trim());
        // The server keeps a series, a creditor, a currency, a time zone or a telephone that is omitted.
        const series = issuer.series?.prefix ? issuer.series : {};
        const { currency, timezone, telephone } = issuer;
        const cleared = { currency: currency ?? "", timezone: timezone ?? "", telephone: telephone ?? "" };
        const sepa = issuer.sepa?.creditor_id ? issuer.sepa : {};
        const body = { ...issuer, name, address, series, sepa, ...cleared };
        return (isNew ? api.create : api.put)(PATH, { path: { key: name }, body });
      }}
      remove={(key) => api.delete(PATH, { path: { key } })}
      absence={t("Add your company's address before you invoice a customer.")}
      removal={t("An issuer that a customer's account names cannot be deleted.")}
      validate={(issuer) => ({ vat_id: vatIdError(issuer.vat_id) })}
      fields={(issuer, isNew) => <Fields issuer={issuer} isNew={isNew} />}
    />
  );
}
