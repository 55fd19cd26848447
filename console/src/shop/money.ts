import { decimalsOf, formatAmount } from "../kit";

type Amount = string | number | null | undefined;

export const isPositive = (amount: Amount) => Number(amount) > 0;

/** "£1.00 a month + £2.00 set-up". */
export function priceText({ setup, monthly }: { setup?: Amount; monthly?: Amount }, currency?: string | null): string {
  const once = isPositive(setup) && formatAmount(setup, currency);
  if (!isPositive(monthly)) return once ? `${once} once` : "Free";
  return `${formatAmount(monthly, currency)} a month${once ? ` + ${once} set-up` : ""}`;
}

/** The error of an amount that is to be paid, refunded or credited. */
export function amountError(amount: string | undefined, currency: string, range: { min?: Amount; max?: Amount } = {}) {
  if (!amount) return false;
  const decimals = decimalsOf(currency);
  const parts = /^\d+(?:\.(\d*?)0*)?$/.exec(amount);
  if (!parts || !isPositive(amount)) return `Enter an amount above zero, such as ${(25).toFixed(decimals)}.`;
  if ((parts[1] ?? "").length > decimals) {
    return decimals > 0 ? `Enter at most ${decimals} decimal places.` : "Enter a whole amount.";
  }
  if (range.min && Number(amount) < Number(range.min)) return `Enter at least ${formatAmount(range.min, currency)}.`;
  return !!range.max && Number(amount) > Number(range.max) && `Enter at most ${formatAmount(range.max, currency)}.`;
}
