// The `account.invoices` of the surrounding form.

import { Select, Textarea } from "@mantine/core";
import { type Schemas, useAll, useMay } from "../../api";
import { FieldRow, TextField, useField } from "../../kit";
import { withAssigned } from "./PricingFields";

/** A reseller may use only the issuers that the provider has given to one of its customers. */
export function useIssuers(): string[] {
  const mayList = useMay()("GET /v1/issuers");
  const issuers = useAll("/v1/issuers", { enabled: mayList, live: false }).data ?? [];
  const customers = useAll("/v1/tenants", { enabled: !mayList, live: false }).data ?? [];
  const inUse = customers.map((one) => (one.reseller ? one.account?.invoices?.issuer : undefined));
  return [...new Set(mayList ? issuers.map((one) => one.name) : inUse)].filter((name) => name !== undefined);
}

function AddressField() {
  const { value, error, onChange } = useField<string[]>("account.invoices.address", { label: "Billing address" });
  return (
    <Textarea
      autosize
      minRows={3}
      label="Billing address"
      description="The company's name and postal address, in up to 6 lines."
      error={error}
      value={value?.join("\n") ?? ""}
      onBlur={() => value?.includes("") && onChange(value.filter(Boolean))}
      onChange={({ currentTarget: { value: text } }) => onChange(text ? text.split("\n") : [])}
    />
  );
}

export function InvoiceFields() {
  const { value, error, onChange } = useField<Schemas["Billing"]>("account.invoices", { label: "Invoice issuer" });
  const options = withAssigned([], [...new Set([...useIssuers(), value?.issuer])]);
  return (
    <>
      <Select
        clearable
        label="Invoice issuer"
        placeholder="No invoices"
        description={
          options.length > 0
            ? "The company that sends the monthly invoice. Without an issuer, the customer gets no invoices."
            : "The customer gets no invoices until the provider has set up an invoice issuer."
        }
        data={options}
        error={error}
        value={value?.issuer ?? null}
        onChange={(issuer) => onChange(issuer ? { ...value, issuer } : undefined)}
      />
      {value && <AddressField />}
      {value && (
        <FieldRow>
          <TextField name="account.invoices.email" label="Send invoices to" type="email" placeholder="E-mail address" />
          <TextField name="account.invoices.tax_percent" label="Tax included in prices" rightSection="%" />
        </FieldRow>
      )}
    </>
  );
}
