import { Select, TextInput } from "@mantine/core";
import { useDebouncedValue } from "@mantine/hooks";
import { useGet, useSession } from "../../api";
import { t } from "../../i18n";
import { FieldRow, type FormState, PickerField, Section, TextField, useField } from "../../kit";
import { toKey } from "../../pbx/names";
import { COUNTRIES } from "../countries";
import { rulesOf } from "../fields/DialRuleFields";
import type { Answers } from "./values";

const REGIONS = [
  ...COUNTRIES.map(({ region, name }) => ({ value: region, label: name })).sort((a, b) =>
    a.label.localeCompare(b.label),
  ),
  { value: "other", label: t("Another country") },
];

/** A subdomain of the console's host, unless that is an IP address or has no domain. */
function suggestedDomain(name = ""): string | undefined {
  const parent = /\.[a-z]+$/i.test(location.hostname) ? location.hostname : "example";
  return name ? `${name}.${parent}` : undefined;
}

/** Warns while the name is typed. Continue checks again, and a reseller sees only its own customers here. */
function useIsTaken(typed: string, isCreated: boolean): boolean {
  const [name] = useDebouncedValue(typed, 250);
  const enabled = !isCreated && /^[a-z0-9-]+$/.test(name);
  const found = useGet("/v1/tenants", { query: { filter: `name:${name}` }, enabled, live: false }).data;
  return !isCreated && Boolean(found?.items.some((one) => one.name === typed));
}

function NameFields({ form }: { form: FormState<Answers> }) {
  const shown = useField<string>("display_name", { label: t("Customer name"), required: true });
  const { value, error, onChange } = useField<string>("name", { label: t("Short name"), required: true });
  const isCreated = form.values.created.length > 0;
  const isTaken = useIsTaken(value ?? "", isCreated);
  const rename = (typed: string) => {
    const name = typed.toLowerCase().trimStart().replaceAll(" ", "-");
    if (form.values.domain === suggestedDomain(value)) form.set("domain", suggestedDomain(name));
    onChange(name);
  };
  const type = (typed: string) => {
    if (!isCreated && (value ?? "") === toKey(shown.value)) rename(toKey(typed));
    shown.onChange(typed);
  };
  return (
    <FieldRow>
      <TextInput
        required
        autoComplete="off"
        label={t("Customer name")}
        description={t("The console, e-mails and invoices show it.")}
        error={shown.error}
        value={shown.value ?? ""}
        onChange={(event) => type(event.currentTarget.value)}
      />
      <TextInput
        required
        autoComplete="off"
        label={t("Short name")}
        description={t("For links and the API. It cannot be changed.")}
        disabled={isCreated}
        error={error ?? (isTaken && t("A customer with this name exists already."))}
        value={value ?? ""}
        onChange={(event) => rename(event.currentTarget.value)}
      />
    </FieldRow>
  );
}

export function CompanyStep({ form }: { form: FormState<Answers> }) {
  const { value, error, onChange } = useField<string>("region", { label: t("Country"), required: true });
  const isCurrencyFixed = useSession().role === "reseller" || form.values.created.length > 0;
  const chooseCountry = (region: string | null) => {
    const country = COUNTRIES.find((one) => one.region === region);
    onChange(region ?? undefined);
    form.set("dial_rules", country ? rulesOf(country, form.values.dial_rules) : { country: "" });
    if (country) form.set("timezone", country.timezone);
    if (country && !isCurrencyFixed) form.set("currency", country.currency);
  };
  return (
    <Section title={t("Company")}>
      <NameFields form={form} />
      <TextField
        name="domain"
        label={t("SIP domain")}
        description={t("The customer's phones register with it.")}
        required
      />
      <Select
        required
        searchable
        label={t("Country")}
        description={t("The country suggests the time zone, the currency and the dial rules.")}
        data={REGIONS}
        error={error}
        value={value ?? null}
        onChange={chooseCountry}
      />
      <FieldRow>
        <PickerField name="timezone" kind="timeZone" label={t("Time zone")} required />
        <PickerField name="currency" kind="currency" label={t("Currency")} disabled={isCurrencyFixed} required />
      </FieldRow>
    </Section>
  );
}
