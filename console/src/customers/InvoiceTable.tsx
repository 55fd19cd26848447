// The invoices of one customer, or of all.

import { FileText } from "lucide-react";
import type { ReactNode } from "react";
import { useGet } from "../api";
import { DataTable, TextLink, formatAmount, formatDate, tenantPath } from "../kit";
import { InvoiceActions } from "../shop/billing/InvoiceActions";
import { type Invoice, PAYMENT_SETTINGS } from "../shop/billing/payment";
import { Detail } from "../shop/Detail";
import { isPositive } from "../shop/money";
import { INVOICE_STATES, StateBadge, stateOptions } from "../shop/states";

/** The middle of the period is in the invoiced month in every time zone. */
export const monthOf = ({ from, until }: Pick<Invoice, "from" | "until">) =>
  new Date((Date.parse(from) + Date.parse(until)) / 2).toLocaleDateString(undefined, {
    month: "long",
    year: "numeric",
  });

const title = ({ number, corrects }: Invoice) => (
  <>
    {number}
    <Detail>{corrects && `Credit note for ${corrects}`}</Detail>
  </>
);

const amounts = ({ total, open, credited, status, currency }: Invoice) => (
  <>
    {formatAmount(total, currency)}
    <Detail>{isPositive(open) && open !== total && `${formatAmount(open, currency)} unpaid`}</Detail>
    <Detail>{isPositive(credited) && status !== "credited" && `${formatAmount(credited, currency)} credited`}</Detail>
  </>
);

const customer = ({ tenant }: Invoice) => <TextLink href={tenantPath(tenant)}>{tenant}</TextLink>;

export function InvoiceTable({ tenant, whyEmpty }: { tenant?: string; whyEmpty: ReactNode }) {
  const settings = useGet(PAYMENT_SETTINGS, { path: { tenant: tenant ?? "" }, enabled: Boolean(tenant), live: false });
  return (
    <DataTable
      id="invoices"
      list={tenant ? "/v1/tenants/{tenant}/invoices" : "/v1/invoices"}
      label="Invoices"
      search={tenant ? false : "Customer or invoice number"}
      filters={[{ field: "status", label: "Status", options: stateOptions(INVOICE_STATES) }]}
      defaultSort="-made"
      rowKey={(invoice) => invoice.number}
      columns={[
        { header: "Invoice", sort: "number", cell: title },
        !tenant && { header: "Customer", sort: "tenant", cell: customer },
        { header: "Month", sort: "from", cell: monthOf },
        { header: "Status", sort: "status", cell: ({ status }) => <StateBadge of={INVOICE_STATES} state={status} /> },
        { header: "Issued", sort: "made", secondary: true, cell: (invoice) => formatDate(invoice.made) },
        { header: "Due", sort: "due", cell: ({ due, corrects }) => formatDate(corrects ? null : due) },
        { header: "Total", sort: "total", align: "right", cell: amounts },
        { header: "", cell: (invoice) => <InvoiceActions invoice={invoice} canPay={settings.data?.available} /> },
      ]}
      empty={{ icon: FileText, title: "No invoices yet", description: whyEmpty }}
    />
  );
}
