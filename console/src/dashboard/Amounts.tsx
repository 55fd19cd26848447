import { NO_VALUE, formatAmount } from "../kit";
import classes from "./dashboard.module.css";
import type { Money } from "./traffic";

/** One line for each currency whose amount is known. */
export function Amounts({ amounts }: { amounts: Money }) {
  const known = Object.keys(amounts).filter((currency) => amounts[currency] !== null);
  if (known.length === 0) return NO_VALUE;
  const className = known.length > 1 ? classes.oneOfSeveral : undefined;
  return known.sort().map((currency) => (
    <div key={currency} className={className}>
      {formatAmount(amounts[currency], currency)}
    </div>
  ));
}
