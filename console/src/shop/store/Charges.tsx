// The price of an order before it is placed, and the reasons why it cannot be placed.

import { Button, Text } from "@mantine/core";
import { useGet, useTenant } from "../../api";
import { useManages } from "../../customers/account";
import { rich, t } from "../../i18n";
import { DescriptionList, TextLink, decimalsOf, formatAmount, tenantPath } from "../../kit";
import { PAYMENT_SETTINGS } from "../billing/payment";
import type { Catalog } from "../catalog";
import { isPositive } from "../money";
import { Notice } from "../Notice";

export interface Price {
  setup: string | number;
  monthly: string | number;
}

/** The tax rate that invoices add to the prices, in percent. */
function useAddedTax({ tax_is_added }: Catalog): number {
  const path = { tenant: useTenant() };
  const preview = useGet("/v1/tenants/{tenant}/invoice-preview", { path, enabled: tax_is_added, live: false });
  return tax_is_added ? Number(preview.data?.tax_percent ?? 0) : 0;
}

/** The credit that is lacking for an order's set-up fee and a whole month, with tax. */
function missingCredit({ available_credit, currency }: Catalog, { setup, monthly }: Price, rate: number): number {
  const unit = 10 ** -decimalsOf(currency);
  if (!isPositive(setup) && !isPositive(monthly)) return 0;
  const missing = (Number(setup) + Number(monthly)) * (1 + rate / 100) - Number(available_credit);
  return Math.max(0, Math.ceil(Math.round(missing * 1e6) / Math.round(unit * 1e6)) * unit);
}

interface Props {
  catalog: Catalog;
  price: Price;
  /** Starts a top-up of at least this amount. An order that needs no credit has none. */
  onTopUp?: (missing: number) => void;
}

export function CreditNotice({ catalog, price, onTopUp }: Required<Props>) {
  const canPay = useGet(PAYMENT_SETTINGS, { path: { tenant: useTenant() } }).data?.available;
  const missing = missingCredit(catalog, price, useAddedTax(catalog));
  if (missing === 0) return null;
  const topUp = (
    <Button size="xs" onClick={() => onTopUp(missing)}>
      {t("Top up")}
    </Button>
  );
  return (
    <Notice tone="warning" title={t("Your credit does not cover this order")} actions={canPay && topUp}>
      {canPay
        ? t("Add at least {amount}, and then place the order.", { amount: formatAmount(missing, catalog.currency) })
        : t("Ask your provider to add at least {amount}, and then place the order.", {
            amount: formatAmount(missing, catalog.currency),
          })}
    </Notice>
  );
}

export function Charges({ catalog, price, onTopUp }: Props) {
  const { currency, available_credit, tax_is_added } = catalog;
  const isRecurring = isPositive(price.monthly);
  const rate = useAddedTax(catalog);
  const gross = (net: string | number) => (Number(net) * (1 + rate / 100)).toFixed(decimalsOf(currency));
  const fee = (net: string | number) => (
    <>
      <b>{formatAmount(net, currency)}</b>
      {rate > 0 &&
        isPositive(net) &&
        ` ${t("({amount} with {rate}% tax)", { amount: formatAmount(gross(net), currency), rate })}`}
    </>
  );
  const notes = [
    isRecurring && onTopUp && t("The monthly fee is on each month's invoice, pro rata for this month."),
    tax_is_added && t("The invoice adds tax to these prices."),
  ].filter(Boolean);
  return (
    <>
      <div>
        <DescriptionList
          items={[
            { label: t("Charged now"), value: fee(price.setup) },
            isRecurring && { label: t("Monthly fee"), value: fee(price.monthly) },
            !!onTopUp && { label: t("Your credit"), value: formatAmount(available_credit, currency) },
          ]}
        />
        <Text size="xs" c="dimmed">
          {notes.join(" ")}
        </Text>
      </div>
      {onTopUp && <CreditNotice {...{ catalog, price, onTopUp }} />}
    </>
  );
}

/** Explains why the tenant cannot order, if it cannot. */
export function OrderBlocker({ catalog }: { catalog: Catalog }) {
  const tenant = useTenant();
  const manages = useManages(tenant);
  if (catalog.can_order) return null;
  if (catalog.available_credit) {
    return (
      <Notice tone="warning" title={t("This account cannot place orders at present")}>
        {rich("The <link>billing page</link> shows the reason.", {
          link: (text) => <TextLink href={tenantPath(tenant, "billing")}>{text}</TextLink>,
        })}
      </Notice>
    );
  }
  return (
    <Notice tone="info" title={t("Orders need an account with a balance")}>
      {manages ? (
        <TextLink href={tenantPath(tenant)}>{t("Start charging this customer")}</TextLink>
      ) : (
        t("Ask your provider to set one up.")
      )}
    </Notice>
  );
}
