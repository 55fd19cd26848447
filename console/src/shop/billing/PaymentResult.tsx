// Follows the payment that the URL names. The browser's return proves nothing: only the gateway's report does.

import { Button } from "@mantine/core";
import { useEffect } from "react";
import { api, errorText, useGet, useTenant } from "../../api";
import { refresh } from "../../api/cache";
import { t } from "../../i18n";
import { ErrorAlert, formatAmount, setUrlParams, useAction, useUrlState } from "../../kit";
import { May } from "../../kit/rights";
import { Notice } from "../Notice";
import { type Payment, openCheckout } from "./payment";

const PAYMENT = "/v1/tenants/{tenant}/payments/{id}";
const PENDING_POLL_MS = 1_000;

/** The buttons of a payment whose Checkout page is still open. */
export function CheckoutButtons({ payment: { tenant, id, checkout_url, cancelling } }: { payment: Payment }) {
  const cancel = useAction(() => api.post(`${PAYMENT}/cancel`, { path: { tenant, id } }));
  if (!checkout_url || cancelling) return null;
  return (
    <>
      <May to="POST /v1/tenants/{tenant}/payments">
        <Button size="xs" variant="default" onClick={() => openCheckout(checkout_url)}>
          {t("Open payment page")}
        </Button>
      </May>
      <May to={`POST ${PAYMENT}/cancel`}>
        <Button size="xs" variant="default" loading={cancel.isPending} onClick={() => cancel.run()}>
          {t("Cancel payment")}
        </Button>
      </May>
    </>
  );
}

function Pending({ payment }: { payment: Payment }) {
  const { method, checkout_url, cancelling } = payment;
  const hasLeft = useUrlState("checkout")[0] === "cancelled";
  if (cancelling) return <Notice tone="info">{t("The payment is being cancelled.")}</Notice>;
  if (!checkout_url && method === "mandate_setup")
    return <Notice tone="info">{t("The mandate is being set up. Checking the bank account can take days.")}</Notice>;
  if (!checkout_url && method !== "saved_card")
    return <Notice tone="info">{t("The payment page is being prepared.")}</Notice>;
  if (checkout_url && hasLeft) {
    return (
      <Notice tone="warning" title={t("You left the payment page")} actions={<CheckoutButtons payment={payment} />}>
        {t("Nothing was charged.")}
      </Notice>
    );
  }
  return (
    <Notice
      tone="info"
      title={t("Waiting for the confirmation")}
      actions={checkout_url && <CheckoutButtons payment={payment} />}
    >
      {checkout_url
        ? t("If you have finished on the payment page, the result appears here in a moment.")
        : t("Your card is being charged. The result appears here in a moment.")}
    </Notice>
  );
}

function Result({ payment, onClose }: { payment: Payment; onClose: () => void }) {
  const { state, method, amount, currency, invoice, failure } = payment;
  const isCard = method === "card_setup";
  if (state === "pending") return <Pending payment={payment} />;
  if (method === "mandate_setup") {
    const isSaved = state === "succeeded";
    const title = isSaved ? t("Mandate saved") : t("The mandate was not saved");
    return (
      <Notice tone={isSaved ? "good" : "bad"} title={title} onClose={onClose}>
        {failure && errorText(failure)} {t("Nothing was charged.")}
      </Notice>
    );
  }
  if (state === "succeeded") {
    const sum = formatAmount(amount, currency);
    const use = invoice
      ? t("{sum} was paid towards invoice {invoice}.", { sum, invoice })
      : t("{sum} was added to the balance.", { sum });
    return (
      <Notice tone="good" title={isCard ? t("Card saved") : t("Payment received")} onClose={onClose}>
        {isCard ? t("Nothing was charged.") : use}
      </Notice>
    );
  }
  const title = isCard
    ? t("The card was not saved")
    : state === "failed"
      ? t("The payment failed")
      : t("The payment was cancelled");
  return (
    <Notice tone={state === "failed" ? "bad" : "info"} title={title} onClose={onClose}>
      {failure && errorText(failure)} {t("Nothing was charged.")}
    </Notice>
  );
}

export function PaymentResult() {
  const [id] = useUrlState("payment");
  const path = { tenant: useTenant(), id };
  const { data, error } = useGet(PAYMENT, { path, enabled: id !== "" });
  useGet(PAYMENT, { path, every: PENDING_POLL_MS, enabled: data?.state === "pending" });
  const hasSucceeded = data?.state === "succeeded";
  useEffect(() => {
    if (hasSucceeded) void refresh();
  }, [hasSucceeded]);
  if (!data) return <ErrorAlert error={error} title={t("The payment's result could not be loaded")} />;
  return <Result payment={data} onClose={() => setUrlParams({ payment: null, checkout: null })} />;
}
