// The sections of a customer's settings.

import { Select, Switch } from "@mantine/core";
import { useSession } from "../../api";
import { DurationField, FieldRow, type FormState, MoneyField, MultiSelectField, NumberField } from "../../kit";
import { PickerField, Section, SelectField } from "../../kit";
import { CLASS_OPTIONS, type Customer, DEFAULT_CLASSES, amountErrors, useOffers } from "../account";
import { COUNTRIES } from "../countries";
import { DialRuleFields, EmergencyWarning, rulesOf } from "../fields/DialRuleFields";
import { InvoiceFields } from "../fields/InvoiceFields";
import { PricingFields, nameOptions, withAssigned } from "../fields/PricingFields";

export interface SectionProps {
  form: FormState<Customer>;
  saved: Customer;
}

const NO_LIMIT = { placeholder: "No limit" };

/** Turns an optional group of settings on or off. Turning it on again restores the saved values. */
function GroupSwitch(
  props: SectionProps & { name: "account" | "dial_rules" | "recording"; label: string; blank: object },
) {
  const { form, saved, name, label, blank } = props;
  return (
    <Switch
      label={label}
      error={form.errors[name]}
      checked={Boolean(form.values[name])}
      onChange={(event) => form.set(name, event.currentTarget.checked ? (saved[name] ?? blank) : null)}
    />
  );
}

export function DialRulesSection(props: SectionProps & { readOnly: boolean }) {
  const { form, readOnly } = props;
  const fill = (region: string | null) => {
    const country = COUNTRIES.find((one) => one.region === region);
    if (country) form.set("dial_rules", rulesOf(country));
  };
  const data = COUNTRIES.map(({ region, name }) => ({ value: region, label: name }));
  return (
    <Section
      title="Dial rules"
      description="Without dial rules, users must dial external numbers with + and the country code."
    >
      <GroupSwitch {...props} name="dial_rules" label="Use dial rules" blank={{ country: "" }} />
      {!readOnly && (
        <Select
          searchable
          label="Fill in the rules of a country"
          placeholder="Choose a country"
          data={data}
          value={null}
          onChange={fill}
        />
      )}
      {form.values.dial_rules ? <DialRuleFields /> : <EmergencyWarning />}
    </Section>
  );
}

export function AccountSection(props: SectionProps) {
  const { values } = props.form;
  const { account, currency } = values;
  const isOperator = useSession().role === "operator";
  const { decks } = useOffers(currency);
  return (
    <Section title="Account" description="The balance changes only through calls, plan fees and entries in the ledger.">
      {(isOperator || !account) && (
        <GroupSwitch
          {...props}
          name="account"
          label="Charge for calls"
          blank={{ rate_deck: "", allow: DEFAULT_CLASSES }}
        />
      )}
      {account && (
        <>
          <PricingFields customer={values} />
          <FieldRow>
            <MoneyField name="account.credit_limit" label="Credit limit (overdraft)" currency={currency} />
            <MoneyField name="account.warn_below" label="Low-balance warning" currency={currency} placeholder="Off" />
          </FieldRow>
          <SelectField
            clearable
            name="account.inbound_rate_deck"
            label="Rate deck for toll-free numbers"
            placeholder="Inbound calls are free"
            options={withAssigned(nameOptions(decks), [account.inbound_rate_deck])}
          />
        </>
      )}
      {isOperator && <PickerField name="reseller" kind="tenant" label="Reseller" placeholder="Direct customer" />}
    </Section>
  );
}

export const InvoicesSection = () => (
  <Section title="Invoices">
    <InvoiceFields />
  </Section>
);

const FRAUD_AMOUNTS = [
  "spend_limits.daily",
  "spend_limits.monthly",
  "spend_limits.extension_daily",
  "guard.cost_per_hour",
];

export const fraudErrors = (values: object) => amountErrors(values, ...FRAUD_AMOUNTS.map((path) => `account.${path}`));

export function FraudSection({ currency }: { currency?: string }) {
  const limit = { currency, ...NO_LIMIT };
  return (
    <>
      <Section title="Spend limits" description="Calls are refused while a limit is reached.">
        <MultiSelectField name="account.allow" label="Allowed destinations" options={CLASS_OPTIONS} />
        <FieldRow columns={3}>
          <MoneyField name="account.spend_limits.daily" label="Per day" {...limit} />
          <MoneyField name="account.spend_limits.monthly" label="Per month" {...limit} />
          <MoneyField name="account.spend_limits.extension_daily" label="Per extension and day" {...limit} />
        </FieldRow>
      </Section>
      <Section
        title="Fraud detection"
        description="An extension that reaches a threshold is blocked from outbound calls."
      >
        <FieldRow>
          <NumberField name="account.guard.calls_per_minute" label="Outbound calls per minute" placeholder="30" />
          <NumberField name="account.guard.new_countries" label="New countries per day" placeholder="10" />
          <NumberField name="account.guard.calls_at_once" label="Concurrent outbound calls" placeholder="Off" />
          <MoneyField name="account.guard.cost_per_hour" label="Cost per hour" currency={currency} placeholder="Off" />
        </FieldRow>
      </Section>
    </>
  );
}

export const LimitsSection = () => (
  <Section title="Capacity" description="A call or a registration over a limit is refused.">
    <FieldRow>
      <NumberField name="limits.calls" label="Concurrent calls" {...NO_LIMIT} />
      <NumberField name="limits.calls_per_second" label="New calls per second" {...NO_LIMIT} />
      <NumberField name="limits.registrations" label="Registered phones" {...NO_LIMIT} />
      <NumberField name="limits.storage_mb" label="Storage in MB" {...NO_LIMIT} />
      <NumberField name="limits.sms_per_day" label="SMS parts per day" {...NO_LIMIT} />
      <NumberField
        name="limits.mails_per_day"
        label="E-mails a day"
        placeholder="10,000, or 200 on probation"
        disabled={useSession().role !== "operator"}
      />
      <NumberField
        name="limits.speech_per_day"
        label="Speech requests a day"
        placeholder="No limit, or 100 on probation"
        disabled={useSession().role !== "operator"}
      />
    </FieldRow>
  </Section>
);

export function RecordingSection(props: SectionProps) {
  return (
    <Section title="Call recording">
      <GroupSwitch {...props} name="recording" label="Allow call recording" blank={{}} />
      {props.form.values.recording && (
        <FieldRow columns={3}>
          <NumberField name="recording.at_once" label="Concurrent recordings" {...NO_LIMIT} />
          <NumberField name="recording.minutes_monthly" label="Minutes per 30 days" {...NO_LIMIT} />
          <DurationField name="recording.keep" label="Delete after" placeholder="Never" />
        </FieldRow>
      )}
    </Section>
  );
}
