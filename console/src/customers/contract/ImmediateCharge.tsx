import type { ReactNode } from "react";
import { useGet } from "../../api";
import { t } from "../../i18n";
import { formatAmount } from "../../kit";
import { Notice } from "../../shop/Notice";
import { useToday } from "./days";

/** What a termination at once books, and what it forgoes. A tenant without an account has no quote. */
export default function ImmediateCharge({ tenant }: { tenant: string }): ReactNode {
  const today = useToday(tenant);
  const input = { path: { tenant }, query: { last_day: today }, enabled: Boolean(today), live: false };
  const quote = useGet("/v1/tenants/{tenant}/termination", input).data;
  if (!quote) return null;
  const { notice, charge, currency } = quote;
  const isAgreed = Number(notice?.charge) > 0;
  if (!isAgreed && Number(charge) <= 0) return null;
  const amount = formatAmount(isAgreed ? notice?.charge : charge, currency);
  return (
    <Notice tone="warning">
      {isAgreed
        ? t("This books the notice's agreed charge of {amount}.", { amount })
        : t(
            "This charges nothing for the rest of the minimum term or the notice period. To charge its fees of " +
              "{amount}, give notice instead.",
            { amount },
          )}
    </Notice>
  );
}
