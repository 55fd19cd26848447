// The invoices of one customer, or of all.

import { FileText } from "lucide-react";
import type { ReactNode } from "react";
import { type Schemas, apiUrl, download } from "../api";
import { DataTable, TextLink, formatDate, formatMoney, tenantPath } from "../kit";
import { DownloadButton } from "./DownloadButton";

type Invoice = Schemas["InvoiceView"];

/** The middle of the period is in the invoiced month in every time zone. */
const monthOf = ({ from, until }: Invoice) =>
  new Date((Date.parse(from) + Date.parse(until)) / 2).toLocaleDateString(undefined, {
    month: "long",
    year: "numeric",
  });

function Pdf({ invoice: { tenant, number } }: { invoice: Invoice }) {
  const url = apiUrl("/v1/tenants/{tenant}/invoices/{number}/pdf", { path: { tenant, number } });
  return (
    <DownloadButton what={`invoice ${number}`} onDownload={() => download(url, `invoice-${number}.pdf`)}>
      Download PDF
    </DownloadButton>
  );
}

export function InvoiceTable({ tenant, whyEmpty }: { tenant?: string; whyEmpty: ReactNode }) {
  const customer = (invoice: Invoice) => <TextLink href={tenantPath(invoice.tenant)}>{invoice.tenant}</TextLink>;
  return (
    <DataTable
      id="invoices"
      list={tenant ? "/v1/tenants/{tenant}/invoices" : "/v1/invoices"}
      label="Invoices"
      search={tenant ? false : "Customer or invoice number"}
      defaultSort="-made"
      rowKey={(invoice) => invoice.number}
      columns={[
        { header: "Invoice", sort: "number", cell: (invoice) => invoice.number },
        !tenant && { header: "Customer", sort: "tenant", cell: customer },
        { header: "Month", sort: "from", cell: monthOf },
        { header: "Issued", sort: "made", secondary: true, cell: (invoice) => formatDate(invoice.made) },
        { header: "Total", sort: "total", align: "right", cell: (one) => formatMoney(one.total, one.currency, 2) },
        { header: "", cell: (invoice) => <Pdf invoice={invoice} /> },
      ]}
      empty={{ icon: FileText, title: "No invoices yet", description: whyEmpty }}
    />
  );
}
