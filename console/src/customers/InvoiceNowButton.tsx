import type { ReactNode } from "react";
import { api } from "../api";
import { t } from "../i18n";
import { ConfirmButton, toast } from "../kit";
import { useName } from "../kit/names";

export function InvoiceNowButton({ tenant }: { tenant: string }): ReactNode {
  const who = useName("tenant", tenant);
  const issue = async () => {
    const { number } = await api.post("/v1/tenants/{tenant}/invoices", { path: { tenant } });
    toast.success(t("Invoice {number} issued", { number }));
  };
  return (
    <ConfirmButton
      needs="POST /v1/tenants/{tenant}/invoices"
      danger={false}
      title={t("Invoice {who} now?", { who })}
      message={t(
        "The invoice has the calls, SMS and one-time fees so far. Monthly fees stay for the month's end, unless all " +
          "of them have ended. Only a credit note can correct an invoice.",
      )}
      confirmLabel={t("Issue invoice")}
      onConfirm={issue}
    >
      {t("Invoice now")}
    </ConfirmButton>
  );
}
