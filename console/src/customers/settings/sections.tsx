// The sections of a customer's settings.

import { Select, Switch } from "@mantine/core";
import { useSession } from "../../api";
import { t } from "../../i18n";
import { DurationField, FieldRow, type FormState, MoneyField, MultiSelectField, NumberField } from "../../kit";
import { PickerField, Section, SelectField, SwitchField } from "../../kit";
import { CLASS_OPTIONS, type Customer, DEFAULT_CLASSES, amountErrors, useOffers } from "../account";
import { CustomerNumberField } from "../contract/CustomerNumberField";
import { COUNTRIES } from "../countries";
import { DialRuleFields, EmergencyWarning, rulesOf } from "../fields/DialRuleFields";
import { InvoiceFields } from "../fields/InvoiceFields";
import { PricingFields, nameOptions, withAssigned } from "../fields/PricingFields";

export interface SectionProps {
  form: FormState<Customer>;
  saved: Customer;
}

const NO_LIMIT = { placeholder: t("No limit") };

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
    if (country) form.set("dial_rules", rulesOf(country, form.values.dial_rules));
  };
  const data = COUNTRIES.map(({ region, name }) => ({ value: region, label: name }));
  return (
    <Section
      title={t("Dial rules")}
      description={t("Without dial rules, users must dial external numbers with + and the country code.")}
    >
      <GroupSwitch {...props} name="dial_rules" label={t("Use dial rules")} blank={{ country: "" }} />
      {!readOnly && (
        <Select
          searchable
          label={t("Fill in the rules of a country")}
          placeholder={t("Choose a country")}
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
    <Section
      title={t("Account")}
      description={t("The balance changes only through calls, plan fees and entries in the ledger.")}
    >
      {(isOperator || !account) && (
        <GroupSwitch
          {...props}
          name="account"
          label={t("Charge for calls")}
          blank={{ rate_deck: "", allow: DEFAULT_CLASSES }}
        />
      )}
      {account && (
        <>
          <PricingFields customer={values} />
          <FieldRow>
            <MoneyField name="account.credit_limit" label={t("Credit limit (overdraft)")} currency={currency} />
            <MoneyField
              name="account.warn_below"
              label={t("Low-balance warning")}
              currency={currency}
              placeholder={t("Off")}
            />
          </FieldRow>
          <MoneyField
            name="account.survival_allowance"
            label={t("Survival allowance")}
            description={t("Credit that each node reserves for calls during an outage. 0 removes it.")}
            currency={currency}
            placeholder={t("Off")}
          />
          <SelectField
            clearable
            name="account.inbound_rate_deck"
            label={t("Rate deck for toll-free numbers")}
            placeholder={t("Inbound calls are free")}
            options={withAssigned(nameOptions(decks), [account.inbound_rate_deck])}
          />
        </>
      )}
      {isOperator && (
        <PickerField name="reseller" kind="tenant" label={t("Reseller")} placeholder={t("Direct customer")} />
      )}
    </Section>
  );
}

export const InvoicesSection = ({ form, saved }: SectionProps) => (
  <Section title={t("Invoices")}>
    <InvoiceFields savedIssuer={saved.account?.invoices?.issuer} />
    {form.values.account?.invoices && <CustomerNumberField saved={saved.account?.invoices?.customer_number} />}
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
      <Section title={t("Spend limits")} description={t("Calls are refused while a limit is reached.")}>
        <MultiSelectField name="account.allow" label={t("Allowed destinations")} options={CLASS_OPTIONS} />
        <SwitchField
          name="account.strict_classes"
          label={t("Count the Caribbean as high-risk")}
          description={t("Also further toll-fraud destinations. French short numbers count as premium rate.")}
        />
        <FieldRow columns={3}>
          <MoneyField name="account.spend_limits.daily" label={t("Per day")} {...limit} />
          <MoneyField name="account.spend_limits.monthly" label={t("Per month")} {...limit} />
          <MoneyField name="account.spend_limits.extension_daily" label={t("Per extension and day")} {...limit} />
        </FieldRow>
      </Section>
      <Section
        title={t("Fraud detection")}
        description={t("An extension that reaches a threshold is blocked from outbound calls.")}
      >
        <FieldRow>
          <NumberField name="account.guard.calls_per_minute" label={t("Outbound calls per minute")} placeholder="30" />
          <NumberField name="account.guard.new_countries" label={t("New countries per day")} placeholder="10" />
          <NumberField
            name="account.guard.calls_at_once"
            label={t("Concurrent outbound calls")}
            placeholder={t("Off")}
          />
          <MoneyField
            name="account.guard.cost_per_hour"
            label={t("Cost per hour")}
            currency={currency}
            placeholder={t("Off")}
          />
        </FieldRow>
      </Section>
    </>
  );
}

export const LimitsSection = () => (
  <Section title={t("Capacity")} description={t("A call or a registration over a limit is refused.")}>
    <FieldRow>
      <NumberField name="limits.calls" label={t("Concurrent calls")} {...NO_LIMIT} />
      <NumberField name="limits.calls_per_second" label={t("New calls per second")} {...NO_LIMIT} />
      <NumberField name="limits.registrations" label={t("Registered phones")} {...NO_LIMIT} />
      <NumberField name="limits.storage_mb" label={t("Storage in MB")} {...NO_LIMIT} />
      <NumberField name="limits.sms_per_day" label={t("SMS parts per day")} {...NO_LIMIT} />
      <NumberField
        name="limits.mails_per_day"
        label={t("E-mails a day")}
        placeholder={t("10,000, or 200 on probation")}
        disabled={useSession().role !== "operator"}
      />
      <NumberField
        name="limits.speech_per_day"
        label={t("Speech requests a day")}
        placeholder={t("No limit, or 100 on probation")}
        disabled={useSession().role !== "operator"}
      />
    </FieldRow>
  </Section>
);

export function RecordingSection(props: SectionProps) {
  return (
    <Section title={t("Call recording")}>
      <GroupSwitch {...props} name="recording" label={t("Allow call recording")} blank={{}} />
      {props.form.values.recording && (
        <FieldRow columns={3}>
          <NumberField name="recording.at_once" label={t("Concurrent recordings")} {...NO_LIMIT} />
          <NumberField name="recording.minutes_monthly" label={t("Minutes per 30 days")} {...NO_LIMIT} />
          <DurationField name="recording.keep" label={t("Delete after")} placeholder={t("Never")} />
        </FieldRow>
      )}
      {props.form.values.recording && (
        <SwitchField
          name="announce_recording"
          label={t("Announce recording on outbound calls")}
          description={t("The called party and the user hear “This call is recorded”.")}
        />
      )}
    </Section>
  );
}
