// The form of a change of many customers, and the request that it gives.

import type { Schemas } from "../../api";
import { t } from "../../i18n";
import type { FormErrors } from "../../kit";
import { amountError } from "../account";
import { LIMITS, SPEND_LIMITS, type Terms } from "./terms";

export const PLAN_ACTIONS = {
  all: t("Replace all plans"),
  some: t("Replace certain plans"),
  add: t("Add plans"),
};

export const LIMIT_LABELS: Record<string, string> = { ...LIMITS, credit_limit: t("Credit limit"), ...SPEND_LIMITS };

export interface Values extends Pick<Schemas["CustomerChangeBody"], "replaces" | "start" | "notify" | "message"> {
  planAction?: keyof typeof PLAN_ACTIONS;
  plans?: string[];
  rate_deck?: string;
  /** An empty value removes the limit. */
  limits: { key?: string; value?: string }[];
}

function termsOf({ planAction, plans = [], rate_deck, limits }: Values): Terms {
  const chosen = <T>(labels: object, convert: (value: string) => T) => {
    const rows = limits.filter(({ key = "" }) => key in labels);
    const entries = rows.map(({ key = "", value }) => [key, value ? convert(value) : null] as const);
    return rows.length > 0 ? Object.fromEntries(entries) : undefined;
  };
  return {
    plans: planAction && plans,
    rate_deck,
    limits: chosen(LIMITS, Number),
    credit_limit: limits.find(({ key }) => key === "credit_limit")?.value,
    spend_limits: chosen(SPEND_LIMITS, String),
  };
}

export function bodyOf(values: Values, tenants: string[]): Schemas["CustomerChangeBody"] {
  const { planAction, start, notify, message } = values;
  const replaces = planAction && { all: undefined, some: values.replaces, add: [] }[planAction];
  return { tenants, set: termsOf(values), replaces, start, notify, message: notify ? message : undefined };
}

export function errorsOf({ planAction, rate_deck, limits }: Values): FormErrors {
  const isEmpty = !planAction && !rate_deck && limits.length === 0;
  const errors: FormErrors = {
    planAction: isEmpty && t("Choose plans, a rate deck or a limit to change."),
  };
  for (const [index, { key = "", value }] of limits.entries()) {
    errors[`limits.${index}.key`] =
      key !== "" && limits.findIndex((other) => other.key === key) < index && t("This limit is listed twice.");
    errors[`limits.${index}.value`] =
      key in LIMITS ? !/^\d*$/.test(value ?? "") && t("Enter a whole number.") : amountError(value);
  }
  return errors;
}
