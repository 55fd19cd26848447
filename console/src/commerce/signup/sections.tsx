// The sections of a sign-up page's form.

import { Select } from "@mantine/core";
import type { Schemas } from "../../api";
import { useOffers } from "../../customers/account";
import { COUNTRIES } from "../../customers/countries";
import { DialRuleFields, rulesOf } from "../../customers/fields/DialRuleFields";
import { InvoiceFields } from "../../customers/fields/InvoiceFields";
import { nameOptions, planSummary, withAssigned } from "../../customers/fields/PricingFields";
import { FieldRow, type FormState, MoneyField, MultiSelectField, NumberField, PickerField } from "../../kit";
import { Section, SelectField, TextField, TextLink } from "../../kit";
import { NameField } from "../fields";

export type SignupPage = Schemas["SignupPage"];

export const PageSection = ({ isNew }: { isNew: boolean }) => (
  <Section title="Page">
    {isNew && <NameField example="main" />}
    <TextField
      name="url"
      label="Public URL"
      placeholder="https://my.provider.example"
      description="The page answers for this host, and e-mails link to it. Without a URL, it answers for any host."
    />
    <TextField name="terms_url" label="URL of your terms" description="A new customer must accept them." />
    <FieldRow>
      <PickerField name="reseller" kind="tenant" label="Reseller" placeholder="Direct customers" />
      <NumberField name="daily_limit" label="Most sign-ups per day" required />
    </FieldRow>
  </Section>
);

export function CountrySection({ form }: { form: FormState<SignupPage> }) {
  const fill = (region: string | null) => {
    const country = COUNTRIES.find((one) => one.region === region);
    if (!country) return;
    form.set("currency", country.currency);
    form.set("timezone", country.timezone);
    form.set("dial_rules", rulesOf(country, form.values.dial_rules));
  };
  return (
    <Section title="New customers">
      <TextField
        name="sip_domain"
        label="SIP domain suffix"
        required
        placeholder="sip.provider.example"
        description={`The customer acme gets the SIP domain acme.${form.values.sip_domain ?? "sip.provider.example"}.`}
      />
      <Select
        searchable
        label="Fill in the settings of a country"
        placeholder="Choose a country"
        data={COUNTRIES.map(({ region, name }) => ({ value: region, label: name }))}
        value={null}
        onChange={fill}
      />
      <FieldRow>
        <PickerField name="currency" kind="currency" label="Currency" required />
        <PickerField name="timezone" kind="timeZone" label="Time zone" required />
      </FieldRow>
      <DialRuleFields />
    </Section>
  );
}

export function OfferSection({ page: { currency, account, plans: chosen = [] } }: { page: SignupPage }) {
  const { decks, plans, isLoaded } = useOffers(currency);
  const onSale = plans.filter((plan) => plan.public);
  const options = onSale.map((one) => ({
    value: one.name ?? "",
    label: `${one.title || one.name} (${planSummary(one)})`,
  }));
  const lack = (items: unknown[], noun: string, href: string) =>
    isLoaded &&
    currency &&
    items.length === 0 && (
      <>
        There is no {noun} in {currency}. <TextLink href={href}>Add one</TextLink>
      </>
    );
  return (
    <Section title="Offer">
      <MultiSelectField
        name="plans"
        label="Plans to choose from"
        placeholder={chosen.length > 0 ? undefined : "All plans that are on sale"}
        description={lack(onSale, "plan on sale", "/plans")}
        options={withAssigned(options, chosen)}
      />
      <FieldRow>
        <SelectField
          name="account.rate_deck"
          label="Rate deck"
          required
          description={lack(decks, "rate deck", "/rate-decks") || "The prices of outbound calls."}
          options={withAssigned(nameOptions(decks), [account?.rate_deck])}
        />
        <MoneyField
          name="first_credit"
          label="First credit"
          currency={currency}
          description="The customer buys it with the first month's fees."
        />
        <MoneyField name="account.credit_limit" label="Credit limit (overdraft)" currency={currency} />
        <MoneyField name="account.warn_below" label="Low-balance warning" currency={currency} placeholder="Off" />
      </FieldRow>
      <InvoiceFields isTemplate />
    </Section>
  );
}

export const ProbationSection = ({ currency }: { currency?: string }) => (
  <Section title="Probation" description="A new customer can call only its own country, and has these limits.">
    <FieldRow columns={3}>
      <NumberField name="probation.days" label="Length in days" required description="With 0, only staff lift it." />
      <MoneyField name="probation.daily_spend" label="Daily spend limit" currency={currency} required />
      <NumberField name="probation.numbers" label="Most phone numbers" required />
    </FieldRow>
  </Section>
);
