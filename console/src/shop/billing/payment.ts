import { ApiError, type Schemas } from "../../api";
import { t } from "../../i18n";
import { formatDate, humanize } from "../../kit";

export type Payment = Schemas["PaymentView"];
export type Invoice = Schemas["InvoiceView"];
export type Settings = Schemas["PaymentSettingsView"];

export const PAYMENT_SETTINGS = "/v1/tenants/{tenant}/payment-settings";

export const debitLabel = ({ date }: { date: string }) =>
  t("Direct debit on {date}", { date: formatDate(`${date}T12:00`) });

export const cardLabel = ({ brand, last4 }: Schemas["Card"]) =>
  t("{value} ending in {last4}", { value: brand === "amex" ? "American Express" : humanize(brand || "card"), last4 });

export const maskedAccount = ({ last4 }: { last4: string }) => `•••• ${last4}`;

/** Leaves the console for the gateway's page. */
export function openCheckout(url: string) {
  if (!/^https?:\/\//i.test(url)) throw new ApiError(502, t("The payment page has an invalid address"));
  location.assign(url);
}

/** Goes to a new payment's Checkout page if it has one, and else to the page that shows its progress. */
export function follow(payment: Payment, returnTo: string, navigate: (path: string) => void) {
  if (payment.checkout_url) openCheckout(payment.checkout_url);
  else navigate(`${returnTo}${returnTo.includes("?") ? "&" : "?"}payment=${payment.id}`);
}
