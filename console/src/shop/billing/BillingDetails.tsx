import { type Schemas, api, useGet, useTenant } from "../../api";
import { vatIdError } from "../../customers/account";
import { PeppolIdField } from "../../customers/fields/PeppolIdField";
import { t } from "../../i18n";
import { FieldRow, Form, Loaded, Section, TextField, useForm } from "../../kit";
import { AddressFields } from "../../kit/form/AddressFields";

const DETAILS = "/v1/tenants/{tenant}/billing-details";

type Details = Schemas["BillingDetailsView"];

function DetailsForm({ saved }: { saved: Details }) {
  const tenant = useTenant();
  const form = useForm({
    initial: saved,
    draft: `billing-details/${tenant}`,
    onSubmit: (body) => api.put(DETAILS, { path: { tenant }, body }),
    validate: ({ vat_id }) => ({ vat_id: vatIdError(vat_id) }),
    success: t("Billing details saved"),
  });
  const lines = !saved.postal_address && saved.address?.join(", ");
  const description = lines
    ? t("Invoices now show “{lines}”. E-invoices need the address in these fields.", { lines })
    : t("Changes apply to future invoices. Issued invoices never change.");
  return (
    <Form needs={`PUT ${DETAILS}`} form={form}>
      <Section title={t("Billing address")} description={description}>
        <AddressFields name="postal_address" />
      </Section>
      <Section title={t("Invoices")}>
        <FieldRow>
          <TextField
            name="email"
            type="email"
            label={t("E-mail address")}
            description={t("Invoices and reminders go here.")}
          />
          <TextField name="vat_id" label={t("VAT ID")} description={t("With its country code, such as GB123456789.")} />
          <TextField
            name="buyer_reference"
            label={t("Your reference")}
            description={t("A purchase order or cost centre.")}
          />
        </FieldRow>
        <PeppolIdField name="peppol_id" />
      </Section>
    </Form>
  );
}

export function BillingDetails() {
  const query = useGet(DETAILS, { path: { tenant: useTenant() } });
  return <Loaded query={query}>{(saved) => <DetailsForm saved={saved} />}</Loaded>;
}
