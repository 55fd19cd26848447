import { ReceiptText } from "lucide-react";
import { Fragment } from "react";
import { type Schemas, apiUrl, download, useTenant } from "../../api";
import { DownloadButton } from "../../customers/DownloadButton";
import { monthOf } from "../../customers/InvoiceTable";
import { t, verbatim } from "../../i18n";
import { Section, SimpleTable, formatAmount, formatNumber } from "../../kit";
import { Detail } from "../Detail";
import { isPositive } from "../money";
import classes from "../shop.module.css";

type Statement = Schemas["InvoicePreviewView"];

function labelOf({ name, percent }: Schemas["InvoiceTax"]): string {
  const taxPercent = formatNumber(percent, 6);
  return name === verbatim("Tax") ? t("Tax ({taxPercent}%)", { taxPercent }) : `${name} (${taxPercent}%)`;
}

function Totals({ preview }: { preview: Statement }) {
  const { net, tax, taxes, total, currency, reverse_charge } = preview;
  const rates = taxes.filter((one) => isPositive(one.percent)).map((one) => ({ label: labelOf(one), amount: one.tax }));
  const rows = reverse_charge && rates.length === 0 ? [{ label: t("Tax (reverse charge)"), amount: tax }] : rates;
  const taxed = rows.length > 0 ? [{ label: t("Net amount"), amount: net }, ...rows] : [];
  return (
    <dl className={classes.totals}>
      {[...taxed, { label: t("Total"), amount: total }].map(({ label, amount }) => (
        <Fragment key={label}>
          <dt>{label}</dt>
          <dd>{formatAmount(amount, currency)}</dd>
        </Fragment>
      ))}
    </dl>
  );
}

const item = ({ description, detail }: Schemas["InvoiceLine"]) => (
  <>
    {description}
    <Detail>{detail}</Detail>
  </>
);

/** The running month's invoice. */
export function Preview({ preview, isInvoiced }: { preview: Statement; isInvoiced: boolean }) {
  const { lines, currency } = preview;
  const url = apiUrl("/v1/tenants/{tenant}/invoice-preview/pdf", { path: { tenant: useTenant() } });
  const pdf = (
    <DownloadButton what={t("invoice preview")} onDownload={() => download(url, "invoice-preview.pdf")}>
      {t("Download PDF")}
    </DownloadButton>
  );
  return (
    <Section
      title={
        isInvoiced
          ? t("Invoice preview for {preview}", { preview: monthOf(preview) })
          : t("Charges for {preview}", { preview: monthOf(preview) })
      }
      description={t("Calls and one-time fees so far, and monthly fees up to the end of the month.")}
      actions={isInvoiced && lines.length > 0 && pdf}
    >
      <SimpleTable
        label={t("Invoice preview")}
        rows={lines}
        rowKey={(line) => lines.indexOf(line)}
        columns={[
          { header: t("Item"), cell: item },
          { header: t("Quantity"), align: "right", secondary: true, cell: ({ quantity }) => formatNumber(quantity, 2) },
          { header: t("Amount"), align: "right", cell: ({ amount }) => formatAmount(amount, currency) },
        ]}
        empty={{
          icon: ReceiptText,
          title: t("No charges this month"),
          description: t("A month without charges has no invoice."),
        }}
      />
      {lines.length > 0 && <Totals preview={preview} />}
    </Section>
  );
}
