import type { ReactNode } from "react";
import { termLines } from "../customers/bulk/terms";
import { useCatalog, useSubscriptions } from "./catalog";
import { Notice } from "./Notice";
import { comingCallPriceText, comingChangeText, comingPriceText, discountText } from "./terms";

/** The coming prices and changes of the page's tenant, and its discounts that have not ended. */
export function ContractNotice(): ReactNode {
  const { data } = useSubscriptions();
  const offered = useCatalog().data?.plans;
  if (!data) return null;
  const { items, currency, coming_prices: prices = [], discounts = [] } = data;
  const plans = [...items.filter(({ kind }) => kind === "plan"), ...(offered ?? [])];
  const titleOf = (plan: string) => plans.find(({ name }) => name === plan)?.title ?? plan;
  const today = new Date().toISOString().slice(0, 10);
  const lines = [
    ...prices.map((price) => comingPriceText(price, titleOf(price.plan), currency)),
    ...(data.coming_call_prices ?? []).map(comingCallPriceText),
    ...(data.coming_changes ?? []).map((change) => comingChangeText(change, termLines(change.set, titleOf, currency))),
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
