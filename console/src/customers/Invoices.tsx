import { Page } from "../kit";
import { InvoiceTable } from "./InvoiceTable";

export default function Invoices() {
  return (
    <Page title="Invoices" description="An invoice lists a month's calls, plans, refunds and adjustments.">
      <InvoiceTable
        whyEmpty="Invoices are issued when a month has ended, to each customer that has charges and an invoice issuer."
      />
    </Page>
  );
}
