// The wizard's answers and their checks.

import { t } from "../../i18n";
import { type FormErrors, toE164 } from "../../kit";
import { type Customer, amountError } from "../account";
import { dialRuleErrors } from "../fields/DialRuleFields";
import { invoiceErrors } from "../fields/InvoiceFields";

export interface NewExtension {
  number?: string;
  name?: string;
}

export interface Answers extends Customer {
  region?: string;
  extensions: NewExtension[];
  did?: string;
  didTarget?: string;
  admin: { email?: string; name?: string; extension?: string };
  /** The parts that exist already. They are in the draft, so that the wizard can resume after a failure or a reload. */
  created: string[];
}

export const STEP = { company: 0, billing: 1, dialRules: 2, extensions: 3, access: 4, review: 5 };

export const extensionPart = (number = "") => t("extension {number}", { number });

/** The chosen extension, unless it has since been removed from the list. */
export const listedExtension = ({ extensions }: Answers, number: string | undefined) =>
  extensions.find((one) => one.number === number)?.number;

function extensionErrors({ extensions, dial_rules: rules }: Answers): FormErrors {
  const errorOf = ({ number = "" }: NewExtension, index: number) =>
    (!/^\d{1,15}$/.test(number) && t("Enter 1 to 15 digits.")) ||
    (extensions.findIndex((one) => one.number === number) < index && t("This number is already in the list.")) ||
    (rules?.emergency?.includes(number) && t("This is an emergency number."));
  return Object.fromEntries(extensions.map((one, index) => [`extensions.${index}.number`, errorOf(one, index)]));
}

function accessErrors(answers: Answers): FormErrors {
  const { did, didTarget, admin, dial_rules: rules } = answers;
  return {
    did:
      did &&
      !/^\+[1-9]\d{3,14}$/.test(toE164(did, rules)) &&
      t("Start with + and the country code, as in +442079460000."),
    didTarget:
      did && !listedExtension(answers, didTarget) && t("Choose the extension that receives the number's calls."),
    "admin.email":
      (admin.email || admin.name) &&
      !/^[^\s@]+@[^\s@]+$/.test(admin.email?.trim() ?? "") &&
      t("Enter an e-mail address."),
  };
}

export function errorsOfStep(step: number, answers: Answers): FormErrors {
  const { name = "", account, dial_rules: rules } = answers;
  const checks = [
    () => ({ name: !/^[a-z0-9-]{1,63}$/.test(name) && t("Use up to 63 lower-case letters, digits and hyphens.") }),
    () => ({
      ...invoiceErrors(account?.invoices),
      "account.balance": amountError(account?.balance),
      "account.credit_limit": amountError(account?.credit_limit),
    }),
    () => dialRuleErrors(rules),
    () => extensionErrors(answers),
    () => accessErrors(answers),
  ];
  return checks[step]?.() ?? {};
}
