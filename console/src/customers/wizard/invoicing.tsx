// Keeps a new customer with a paid plan from going without invoices unnoticed.

import { Alert } from "@mantine/core";
import { TriangleAlert } from "lucide-react";
import { t } from "../../i18n";
import { type Customer, useOffers } from "../account";
import { useIssuers } from "../fields/InvoiceFields";

/** A new account. It has the invoice issuer if there is only one. */
export function useBlankAccount(): Customer["account"] {
  const [issuer, ...others] = useIssuers();
  return { rate_deck: "", invoices: issuer && others.length === 0 ? { issuer } : undefined };
}

export function NoIssuerWarning({ customer: { account, currency } }: { customer: Customer }) {
  const { plans } = useOffers(currency);
  const isPaid = plans.some(({ name = "", monthly }) => account?.plans?.includes(name) && Number(monthly) > 0);
  if (!isPaid || account?.invoices) return null;
  return (
    <Alert color="yellow" role="status" icon={<TriangleAlert size={18} />}>
      {t("Without an invoice issuer, this customer pays the monthly fee but gets no invoices.")}
    </Alert>
  );
}
