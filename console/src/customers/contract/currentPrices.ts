import type { Plan } from "../account";

const today = () => new Date().toISOString().slice(0, 10);

/** The plan with today's list prices, and with only those dated prices that are still to come. */
export function withCurrentPrices(plan: Plan): Plan {
  const current = { ...plan, prices: plan.prices?.filter(({ from }) => from > today()) };
  for (const { monthly, per_extension } of plan.prices?.filter(({ from }) => from <= today()) ?? []) {
    current.monthly = monthly ?? current.monthly;
    current.per_extension = per_extension ?? current.per_extension;
  }
  return current;
}
