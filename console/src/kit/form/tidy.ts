// Converts what people type into the API's notation. Ambiguous input stays as it is, so that validation refuses it.

import type { Schemas } from "../../api";

function withoutCurrency(amount: string, currency: string): string {
  if (!/^[A-Z]{3}$/.test(currency)) return amount;
  const format = new Intl.NumberFormat("en", { style: "currency", currency, currencyDisplay: "narrowSymbol" });
  const symbol = format.formatToParts(0).find(({ type }) => type === "currency")?.value;
  const [, sign, before, digits, after] = /^(-?)([^\d.,-]*)(-?[\d.,]+)(\D*)$/.exec(amount) ?? [];
  const unit = `${before}${after}`;
  return unit === symbol || unit.toUpperCase() === currency ? `${sign}${digits}` : amount;
}

/** A decimal string for `£20`, `20,50` or `1,000.50`. `1,000` and the symbol of another currency are not converted. */
export function toAmount(typed: string, currency?: string | null): string {
  const amount = withoutCurrency(typed.trim().replace(/(?<=[^\d.,])\s+|\s+(?=[^\d.,])/g, ""), currency ?? "");
  if (/^-?[1-9]\d*,\d{3}$/.test(amount)) return amount;
  if (/^-?(\d+|[1-9]\d{0,2}(\.\d{3})+),\d+$/.test(amount)) return amount.replaceAll(".", "").replace(",", ".");
  return /^-?[1-9]\d{0,2}(,\d{3})+(\.\d+)?$/.test(amount) ? amount.replaceAll(",", "") : amount;
}

/** A phone number in E.164, if it starts with a plus sign or the dial rules say which country it is in. */
export function toE164(typed: string, rules?: Schemas["DialRules"] | null): string {
  const number = typed.replace(/(?<=\d\s*)\(0\)/, "").replace(/[\s()./-]/g, "");
  const { country, international, national } = rules ?? {};
  if (!country || !/^\d{8,}$/.test(number)) return number;
  if (international && number.startsWith(international)) return `+${number.slice(international.length)}`;
  // North American numbers have ten digits, and are written with or without the prefix.
  if (country === "1") return number.replace(/^1?([2-9]\d{9})$/, "+1$1");
  if (national) return number.startsWith(national) ? `+${country}${number.slice(national.length)}` : number;
  return number.startsWith(country) ? number : `+${country}${number}`;
}

/** An identifier such as `crm-sync` for "CRM sync". */
export const toSlug = (typed?: string | null) =>
  (typed ?? "")
    .trim()
    .toLowerCase()
    .replace(/[\s_]+/g, "-");
