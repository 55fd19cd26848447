// A tenant's own settings. Its administrator can read them, and its provider or reseller can change them.

import { Checkbox } from "@mantine/core";
import { api, useGet, useMay, useSession, useTenant } from "../../api";
import { t } from "../../i18n";
import { FieldRow, Form, type FormErrors, Loaded, Page, PickerField, Section, TextField } from "../../kit";
import { useField, useForm } from "../../kit";
import { labelOf } from "../../kit/names";
import { AllowedNetworks } from "../../pbx/AllowedNetworks";
import { TransportField } from "../../pbx/phones/TransportField";
import { RenameButton } from "../../pbx/RenameButton";
import { type Customer, amountError, useManages } from "../account";
import { ContractSections, contractErrors } from "../contract/ContractSections";
import { dialRuleErrors } from "../fields/DialRuleFields";
import { invoiceErrors } from "../fields/InvoiceFields";
import { DeleteCustomer } from "./DeleteCustomer";
import { OutboundSection, outboundBody } from "./OutboundSection";
import { OldSystemSection } from "./OldSystem";
import { AccountSection, DialRulesSection, FraudSection, InvoicesSection } from "./sections";
import { LimitsSection, RecordingSection, fraudErrors } from "./sections";

const NAME = "/v1/tenants/{tenant}/display-name";

type Values = Customer & { isDomainConfirmed?: boolean };

function errorsOf({ account, dial_rules: rules, domain, isDomainConfirmed }: Values, saved: Customer): FormErrors {
  return {
    isDomainConfirmed: domain !== saved.domain && !isDomainConfirmed && t("Confirm this, or restore the domain."),
    ...dialRuleErrors(rules),
    ...invoiceErrors(account?.invoices),
    "account.credit_limit": amountError(account?.credit_limit),
    "account.warn_below": amountError(account?.warn_below, { signed: true }),
    "account.survival_allowance": amountError(account?.survival_allowance),
    ...contractErrors(account),
    ...fraudErrors({ account }),
  };
}

function toBody(values: Values): Values {
  // The server keeps an allowance that is omitted, so an emptied one is sent as 0.
  const account = values.account && { ...values.account, survival_allowance: values.account.survival_allowance ?? "0" };
  return { ...values, account, ...outboundBody(values), isDomainConfirmed: undefined };
}

function DomainConfirmation() {
  const { value = false, error, onChange } = useField<boolean>("isDomainConfirmed");
  return (
    <Checkbox
      label={t(
        "I understand that a new domain disconnects all phones, and that each extension needs a new SIP password.",
      )}
      error={error}
      aria-invalid={Boolean(error)}
      checked={value}
      onChange={(event) => onChange(event.currentTarget.checked)}
    />
  );
}

function SettingsForm({ tenant, saved }: { tenant: string; saved: Customer }) {
  const readOnly = !useManages(tenant);
  const isOperator = useSession().role === "operator";
  const form = useForm<Values>({
    initial: saved,
    draft: `customer/${tenant}`,
    validate: (values) => errorsOf(values, saved),
    onSubmit: (values) => api.put("/v1/tenants/{tenant}", { path: { tenant }, body: toBody(values) }),
    effect: (values) => ({ url: `/v1/tenants/${tenant}`, body: toBody(values) }),
    success: t("Settings saved"),
  });
  const { domain, account, currency } = form.values;
  return (
    <Form needs="PUT /v1/tenants/{tenant}" form={form} readOnly={readOnly}>
      <Section title={t("General")}>
        <TextField name="domain" label={t("SIP domain")} required />
        {domain !== saved.domain && <DomainConfirmation />}
        <FieldRow>
          <PickerField name="timezone" kind="timeZone" label={t("Time zone")} required />
          <PickerField name="currency" kind="currency" label={t("Currency")} disabled={!isOperator} required />
        </FieldRow>
        <TransportField
          name="phone_transport"
          label={t("Transport of provisioned phones")}
          description={t("“Automatic” is the server's first transport. A phone's own setting takes precedence.")}
        />
        <AllowedNetworks of="tenant" />
      </Section>
      <DialRulesSection {...{ form, saved, readOnly }} />
      <OutboundSection />
      <AccountSection {...{ form, saved }} />
      {account && <ContractSections customer={form.values} />}
      {account && <InvoicesSection {...{ form, saved }} />}
      {account && <FraudSection currency={currency} />}
      <LimitsSection />
      <RecordingSection {...{ form, saved }} />
      {isOperator && <OldSystemSection />}
    </Form>
  );
}

export default function CustomerSettings() {
  const [tenant, may] = [useTenant(), useMay()];
  const customer = useGet("/v1/tenants/{tenant}", { path: { tenant } });
  const description = useManages(tenant) ? undefined : t("Only your provider can change these settings.");
  const name = labelOf(customer.data ?? { name: tenant });
  const rename = may(`PUT ${NAME}`) && (
    <RenameButton name={name} save={(body) => api.put(NAME, { path: { tenant }, body })} />
  );
  return (
    <Page
      history={{ kind: "tenant", key: tenant }}
      title={t("Account settings")}
      description={description}
      width="narrow"
    >
      <Section title={name} description={t("The console and e-mails show this name.")} actions={rename} />
      <Loaded query={customer}>{(saved) => <SettingsForm tenant={tenant} saved={saved} />}</Loaded>
      {customer.data && may("DELETE /v1/tenants/{tenant}") && <DeleteCustomer tenant={tenant} />}
    </Page>
  );
}
