// The rate deck and the plans of an account.

import { isProvider, useGet, useMay, useSession } from "../../api";
import { t } from "../../i18n";
import { MultiSelectField, SelectField, TextLink, formatMoney, formatNumber } from "../../kit";
import { type Customer, type Plan, useOffers } from "../account";
import { withCurrentPrices } from "../contract/currentPrices";

/** `price` is what one customer pays, in place of the list price. */
export function planSummary(plan: Plan, price?: string): string {
  const { monthly, currency, free_minutes: minutes } = withCurrentPrices(plan);
  const fee = t("{amount} a month", { amount: formatMoney(price ?? monthly ?? 0, currency) });
  return minutes ? t("{fee}, {minutes} free minutes", { fee, minutes: formatNumber(minutes) }) : fee;
}

/** An operator may have assigned something that a reseller is not offered. It stays selectable. */
export function withAssigned(offered: { value: string; label: string }[], assigned: (string | null | undefined)[]) {
  const others = assigned.flatMap((name) => (name && !offered.some(({ value }) => value === name) ? [name] : []));
  return [...offered, ...others.map((value) => ({ value, label: value }))];
}

export const nameOptions = (items: { name?: string }[]) => items.map(({ name = "" }) => ({ value: name, label: name }));

export function PricingFields({ customer: { name = "", currency, account } }: { customer: Customer }) {
  const { decks, plans, isLoaded } = useOffers(currency);
  const may = useMay();
  const planOptions = plans.map((plan) => ({
    value: plan.name ?? "",
    label: `${plan.title || plan.name} (${planSummary(plan)})`,
  }));
  // A customer is offered nothing, and has its plans' titles from its subscriptions.
  const isStaff = isProvider(useSession());
  const enabled = may("GET /v1/tenants/{tenant}/subscriptions") && !isStaff;
  const held = useGet("/v1/tenants/{tenant}/subscriptions", { path: { tenant: name }, enabled, live: false }).data;
  const titleOf = (plan: string) => held?.items.find((one) => one.kind === "plan" && one.name === plan)?.title ?? plan;
  const ownPlans = (account?.plans ?? []).map((value) => ({ value, label: titleOf(value) }));
  const noDeck = (
    <>
      {t("There is no rate deck in {currency}.", { currency })}{" "}
      {may("GET /v1/rate-decks") ? (
        <TextLink href="/rate-decks">{t("Add a rate deck")}</TextLink>
      ) : (
        t("Ask your provider for one.")
      )}
    </>
  );
  return (
    <>
      {isStaff && (
        <SelectField
          name="account.rate_deck"
          label={t("Rate deck")}
          description={isLoaded && decks.length === 0 ? noDeck : t("The prices of the customer's outbound calls.")}
          options={withAssigned(nameOptions(decks), [account?.rate_deck])}
          required
        />
      )}
      <MultiSelectField
        name="account.plans"
        label={t("Plans")}
        placeholder={account?.plans?.length ? undefined : t("Pay as you go")}
        description={
          isLoaded && plans.length === 0
            ? t("There is no plan in {currency}. Without a plan, the customer pays only for calls.", { currency })
            : t("A base plan and any add-ons. Without a plan, the customer pays only for calls.")
        }
        options={isStaff ? withAssigned(planOptions, account?.plans ?? []) : ownPlans}
      />
    </>
  );
}
