// Shared by the customer pages: rights, amounts, number classes, and what may be assigned to an account.

import { type Schemas, isProvider, useGet, useSession } from "../api";
import { t } from "../i18n";
import type { FormErrors } from "../kit";
import { getPath } from "../kit/form/paths";

export type Customer = Schemas["Tenant"];
export type Plan = Schemas["Plan"];

/** Whether the user may change the customer and its balance. A reseller cannot do so for its own tenant. */
export function useManages(tenant: string): boolean {
  const { role, tenant: own } = useSession();
  return role === "operator" || (role === "reseller" && tenant !== own);
}

/** The error of an optional amount. */
export function amountError(amount: string | null | undefined, { signed = false } = {}): string | false {
  if (!amount || (signed ? /^-?\d+(\.\d{1,6})?$/ : /^\d+(\.\d{1,6})?$/).test(amount)) return false;
  return signed
    ? t("Enter an amount such as 12.50 or -12.50, with a point before the decimals.")
    : t("Enter an amount such as 12.50, with a point before the decimals.");
}

/** The errors of the optional amounts at these paths. */
export const amountErrors = (values: object, ...paths: string[]): FormErrors =>
  Object.fromEntries(paths.map((path) => [path, amountError(getPath(values, path) as string | undefined)]));

export const nameError = (name = "") =>
  !/^[a-z0-9-]{1,63}$/.test(name) && t("Use up to 63 lower-case letters, digits and hyphens.");

export const vatIdError = (id?: string) =>
  !!id &&
  !/^[A-Z]{2}[A-Za-z\d .+*-]{2,30}$/.test(id) &&
  t("Start with the country code in capitals, as in GB123456789.");

export const CLASS_OPTIONS = [
  { value: "domestic", label: t("Domestic") },
  { value: "mobile", label: t("Mobile") },
  { value: "international", label: t("International") },
  { value: "premium", label: t("Premium rate") },
  { value: "satellite", label: t("Satellite") },
  { value: "high_risk", label: t("High-risk countries") },
];

export const DEFAULT_CLASSES: Schemas["NumberClass"][] = ["domestic", "international", "mobile"];

/** The rate decks and plans in a currency that the user may assign. */
export function useOffers(currency: string | undefined) {
  const { data } = useGet("/v1/offers", { enabled: isProvider(useSession()) });
  const inCurrency = (offer: { currency?: string }) => offer.currency === currency;
  return {
    isLoaded: data !== undefined,
    decks: data?.rate_decks.filter(inCurrency) ?? [],
    plans: data?.plans.filter(inCurrency) ?? [],
  };
}

export function balanceTone(account: Schemas["AccountView"], customer?: Customer): "bad" | "warning" | undefined {
  const balance = Number(account.balance);
  if (balance + Number(account.credit_limit) <= 0) return "bad";
  return balance < Number(customer?.account?.warn_below ?? -Infinity) ? "warning" : undefined;
}

/** Gives the title of a plan that the provider or reseller may assign, and otherwise its name. */
export function usePlanTitle(): (name: string) => string {
  const { data } = useGet("/v1/offers", { enabled: isProvider(useSession()) });
  return (name) => data?.plans.find((plan) => plan.name === name)?.title || name;
}
