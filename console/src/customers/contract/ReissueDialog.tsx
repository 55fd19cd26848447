// Replaces a wrong invoice with one that has the present addresses and tax settings.

import { Text } from "@mantine/core";
import type { ReactNode } from "react";
import { type Schemas, api, useGet } from "../../api";
import { t } from "../../i18n";
import { DescriptionList, ErrorAlert, FormDialog, Loading, TextField, formatAmount, toast, useForm } from "../../kit";
import type { Invoice } from "../../shop/billing/payment";

const REISSUE = "/v1/tenants/{tenant}/invoices/{number}/reissue";

function Preview({ preview }: { preview: Schemas["ReissuePreviewView"] }): ReactNode {
  const { address, vat_id: vatId, total, amount_due: due, currency } = preview;
  const taxes = preview.taxes.map(({ name, place, percent, tax, exemption_reason: why }) =>
    name
      ? { label: `${name}${place ? ` (${place})` : ""}, ${Number(percent)} %`, value: formatAmount(tax, currency) }
      : { label: t("Tax"), value: why || t("None") },
  );
  return (
    <div role="group" aria-label={t("Preview")}>
      <DescriptionList
        items={[
          { label: t("Recipient"), value: address.map((line, index) => <div key={index}>{line}</div>) },
          !!vatId && { label: t("VAT ID"), value: vatId },
          ...taxes,
          { label: t("Total, with tax"), value: <b>{formatAmount(total, currency)}</b> },
          { label: t("Left to pay"), value: formatAmount(due, currency) },
        ]}
      />
    </div>
  );
}

export function ReissueDialog({ invoice, onClose }: { invoice: Invoice; onClose: () => void }): ReactNode {
  const path = { tenant: invoice.tenant, number: invoice.number };
  const { data, error, refetch } = useGet(REISSUE, { path, live: false });
  const form = useForm<Schemas["ReissueBody"], Invoice>({
    initial: {},
    onSubmit: (body) => api.post(REISSUE, { path, body }),
    onSuccess: ({ number }) => {
      toast.success(t("Invoice {number} issued", { number }));
      onClose();
    },
  });
  const title = t("Issue invoice {number} again", { number: invoice.number });
  return (
    <FormDialog {...{ form, title, onClose }} submitLabel={!error && !!data && t("Issue again")}>
      <Text size="sm">
        {t(
          "A credit note cancels the invoice. The new one has the same lines, with the present addresses and tax " +
            "settings, and payments count for it. This cannot be undone.",
        )}
      </Text>
      <ErrorAlert error={error} retry={refetch} />
      {!error && !data && <Loading />}
      {!error && data && (
        <>
          <Preview preview={data} />
          <TextField name="reason" label={t("Reason")} description={t("It is printed on the credit note.")} />
        </>
      )}
    </FormDialog>
  );
}
