import { t } from "../i18n";
import { decimalsOf, formatAmount } from "../kit";

type Amount = string | number | null | undefined;

export const isPositive = (amount: Amount) => Number(amount) > 0;

/** "£1.00 a month + £2.00 set-up". */
export function priceText({ setup, monthly }: { setup?: Amount; monthly?: Amount }, currency?: string | null): string {
  const once = isPositive(setup) && formatAmount(setup, currency);
  if (!isPositive(monthly)) return once ? t("{once} once", { once }) : t("Free");
  return `${t("{amount} a month", { amount: formatAmount(monthly, currency) })}${once ? ` ${t("+ {once} set-up", { once })}` : ""}`;
}

/** The error of an amount that is to be paid, refunded or credited. */
export function amountError(amount: string | undefined, currency: string, range: { min?: Amount; max?: Amount } = {}) {
  if (!amount) return false;
  const decimals = decimalsOf(currency);
  const parts = /^\d+(?:\.(\d*?)0*)?$/.exec(amount);
  if (!parts || !isPositive(amount))
    return t("Enter an amount above zero, such as {value}.", { value: (25).toFixed(decimals) });
  if ((parts[1] ?? "").length > decimals) {
    return decimals > 0 ? t("Enter at most {decimals} decimal places.", { decimals }) : t("Enter a whole amount.");
  }
  if (range.min && Number(amount) < Number(range.min))
    return t("Enter at least {amount}.", { amount: formatAmount(range.min, currency) });
  return (
    !!range.max &&
    Number(amount) > Number(range.max) &&
    t("Enter at most {amount}.", { amount: formatAmount(range.max, currency) })
  );
}
