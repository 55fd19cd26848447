import { ReceiptText } from "lucide-react";
import { Fragment } from "react";
import { type Schemas, apiUrl, download, useTenant } from "../../api";
import { DownloadButton } from "../../customers/DownloadButton";
import { monthOf } from "../../customers/InvoiceTable";
import { Section, SimpleTable, formatAmount, formatNumber } from "../../kit";
import { Detail } from "../Detail";
import { isPositive } from "../money";
import classes from "../shop.module.css";

type Statement = Schemas["InvoicePreviewView"];

function Totals({ preview }: { preview: Statement }) {
  const { net, tax, tax_percent, total, currency, reverse_charge } = preview;
  const taxLabel = reverse_charge ? "Tax (reverse charge)" : `Tax (${tax_percent}%)`;
  const taxed = reverse_charge || isPositive(tax_percent) ? { "Net amount": net, [taxLabel]: tax } : {};
  return (
    <dl className={classes.totals}>
      {Object.entries({ ...taxed, Total: total }).map(([label, amount]) => (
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
    <DownloadButton what="invoice preview" onDownload={() => download(url, "invoice-preview.pdf")}>
      Download PDF
    </DownloadButton>
  );
  return (
    <Section
      title={`${isInvoiced ? "Invoice preview" : "Charges"} for ${monthOf(preview)}`}
      description="Calls and one-time fees so far, and monthly fees up to the end of the month."
      actions={isInvoiced && lines.length > 0 && pdf}
    >
      <SimpleTable
        label="Invoice preview"
        rows={lines}
        rowKey={(line) => lines.indexOf(line)}
        columns={[
          { header: "Item", cell: item },
          { header: "Quantity", align: "right", secondary: true, cell: ({ quantity }) => formatNumber(quantity, 2) },
          { header: "Amount", align: "right", cell: ({ amount }) => formatAmount(amount, currency) },
        ]}
        empty={{
          icon: ReceiptText,
          title: "No charges this month",
          description: "A month without charges has no invoice.",
        }}
      />
      {lines.length > 0 && <Totals preview={preview} />}
    </Section>
  );
}
