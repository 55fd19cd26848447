import type { ReactNode } from "react";
import { useSubscriptions } from "./catalog";
import { Notice } from "./Notice";
import { comingPriceText, discountText } from "./terms";

/** The coming prices of the page's tenant, and its discounts that have not ended. */
export function ContractNotice(): ReactNode {
  const { data } = useSubscriptions();
  if (!data) return null;
  const { items, currency, coming_prices: prices = [], discounts = [] } = data;
  const titleOf = (plan: string) => items.find((one) => one.kind === "plan" && one.name === plan)?.title ?? plan;
  const today = new Date().toISOString().slice(0, 10);
  const lines = [
    ...prices.map((price) => comingPriceText(price, titleOf(price.plan), currency)),
    ...discounts.filter(({ until }) => !until || until >= today).map((one) => `${discountText(one)}.`),
  ];
  if (lines.length === 0) return null;
  return (
    <Notice tone="info">
      {lines.map((line, index) => (
        <div key={index}>{line}</div>
      ))}
    </Notice>
  );
}
