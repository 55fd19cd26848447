// The discounts, agreed prices and minimum terms in `account` of the surrounding form.

import { Box } from "@mantine/core";
import type { ReactNode } from "react";
import { type Schemas, isProvider, useSession } from "../../api";
import { t } from "../../i18n";
import { type FormErrors, MultiSelectField, SearchSelect, Section, SelectField, TextField, useField } from "../../kit";
import { RowsField } from "../../kit/form/RowsField";
import { useCatalog, useSubscriptions } from "../../shop/catalog";
import { type Customer, useOffers } from "../account";
import { CHARGE_KINDS } from "../fields/TaxFields";
import { PriceInputs, priceErrors } from "./PriceInputs";

type AgreedPrice = Schemas["AgreedPrice"];

const DISCOUNTS_MAX = 16;
const PRICES_MAX = 64;
const TERMS_MAX = 64;
const FEES = CHARGE_KINDS.filter(({ value }) => ["plan", "extensions", "number", "addon"].includes(value));

/** A plan and a product can have the same name. */
const itemOf = ({ plan, product }: AgreedPrice) => (plan ? `plan/${plan}` : product && `product/${product}`);

const isPercentage = (text: string) => /^\d+(\.\d{1,6})?$/.test(text) && Number(text) > 0 && Number(text) <= 100;

export function contractErrors(account: Customer["account"]): FormErrors {
  const [errors, prices]: [FormErrors, AgreedPrice[]] = [{}, account?.prices ?? []];
  for (const [index, { percent, from, until }] of (account?.discounts ?? []).entries()) {
    const path = `account.discounts.${index}`;
    errors[`${path}.percent`] = !isPercentage(percent) && t("Enter more than 0, and up to 100.");
    errors[`${path}.until`] = !!from && !!until && until < from && t("This is before the first day.");
  }
  for (const [index, price] of prices.entries()) {
    const path = `account.prices.${index}`;
    const isRepeated = prices.findIndex((other) => itemOf(other) === itemOf(price)) < index;
    Object.assign(errors, priceErrors(path, price));
    errors[`${path}.plan`] = itemOf(price)
      ? isRepeated && t("This item has a price already.")
      : t("Choose a plan or a product.");
  }
  for (const [index, { plan }] of (account?.minimum_terms ?? []).entries()) {
    const isRepeated = account?.minimum_terms?.findIndex((other) => other.plan === plan) !== index;
    errors[`account.minimum_terms.${index}.plan`] = isRepeated && t("This plan has a minimum term already.");
  }
  return errors;
}

const discountFields = (path: string) => (
  <>
    <TextField name={`${path}.percent`} label={t("Percent")} inputMode="decimal" rightSection="%" required w={110} />
    <Box flex="1 1 170px">
      <MultiSelectField name={`${path}.on`} label={t("Only on")} options={FEES} />
    </Box>
    <TextField name={`${path}.from`} type="date" label={t("First day")} max="9999-12-31" w={150} />
    <TextField name={`${path}.until`} type="date" label={t("Last day")} max="9999-12-31" w={150} />
  </>
);

function AgreedPriceFields({ path, currency }: { path: string; currency?: string }) {
  const label = t("Plan or product");
  const { value: price = {}, onChange } = useField<AgreedPrice>(path);
  const { error } = useField<string>(`${path}.plan`, { label });
  const { plans } = useOffers(currency);
  const products = useCatalog().data?.products.filter(({ kind }) => kind !== "hardware") ?? [];
  const offered = [
    ...plans.map(({ name, title }) => ({ value: `plan/${name}`, label: title || (name ?? "") })),
    ...products.map(({ name, title }) => ({ value: `product/${name}`, label: title })),
  ];
  const value = itemOf(price) || null;
  const isOffered = !value || offered.some((one) => one.value === value);
  const data = isOffered ? offered : [...offered, { value, label: price.plan || (price.product ?? "") }];
  const choose = (next: string | null) => {
    const [kind, name] = next?.split("/") ?? [];
    const { monthly, per_extension } = price;
    onChange(kind === "plan" ? { plan: name, monthly, per_extension } : { product: name, monthly });
  };
  return (
    <>
      <Box flex="2 1 200px">
        <SearchSelect {...{ label, data, value, error }} searchable required onChange={choose} />
      </Box>
      <PriceInputs {...{ path, currency }} placeholder={t("As usual")} hasExtensions={!price.product} />
    </>
  );
}

function MinimumTermFields({ path, currency }: { path: string; currency?: string }) {
  const chosen = useField<Schemas["MinimumTerm"]>(path).value?.plan;
  const held = useSubscriptions().data?.items.filter(({ kind, customer }) => kind === "plan" && !customer) ?? [];
  const titles = new Map([...held, ...useOffers(currency).plans].map(({ name = "", title }) => [name, title]));
  if (chosen && !titles.has(chosen)) titles.set(chosen, chosen);
  const options = [...titles].map(([value, title]) => ({ value, label: title || value }));
  return (
    <>
      <Box flex="1 1 200px">
        <SelectField name={`${path}.plan`} label={t("Plan")} options={options} required />
      </Box>
      <TextField name={`${path}.until`} type="date" label={t("Last day")} max="2099-12-31" required w={160} />
    </>
  );
}

/** A customer sees only the terms that it has. */
export function ContractSections({ customer: { account, currency } }: { customer: Customer }): ReactNode {
  const isStaff = isProvider(useSession());
  return (
    <>
      {(isStaff || Boolean(account?.discounts?.length)) && (
        <Section
          title={t("Discounts")}
          description={t(
            "They apply to monthly fees, and 100% gives free months. End a discount by its last day: removing it " +
              "also takes it from the running month.",
          )}
        >
          <RowsField
            name="account.discounts"
            label={t("Discount")}
            addLabel={t("Add discount")}
            blank={{ percent: "" }}
            max={DISCOUNTS_MAX}
            fields={discountFields}
          />
        </Section>
      )}
      {(isStaff || Boolean(account?.prices?.length)) && (
        <Section
          title={t("Agreed prices")}
          description={t("They replace all other prices of the item. A running fee changes with the next month.")}
        >
          <RowsField
            name="account.prices"
            label={t("Agreed price")}
            addLabel={t("Add agreed price")}
            blank={{}}
            max={PRICES_MAX}
            fields={(path) => <AgreedPriceFields {...{ path, currency }} />}
          />
        </Section>
      )}
      {(isStaff || Boolean(account?.minimum_terms?.length)) && (
        <Section
          title={t("Minimum terms")}
          description={t("Each replaces the term that began with the plan. A day in the past releases the customer.")}
        >
          <RowsField
            name="account.minimum_terms"
            label={t("Minimum term")}
            addLabel={t("Add minimum term")}
            blank={{ plan: account?.plans?.[0] }}
            max={TERMS_MAX}
            fields={(path) => <MinimumTermFields {...{ path, currency }} />}
          />
        </Section>
      )}
    </>
  );
}
