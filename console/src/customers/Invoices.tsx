import { Page } from "../kit";
import { InvoiceTable } from "./InvoiceTable";

export default function Invoices() {
  return (
    <Page title="Invoices" description="An invoice lists a month's calls, plans, refunds and adjustments.">
      <InvoiceTable whyEmpty="After each month, every customer with charges and an invoice issuer gets one." />
    </Page>
  );
}
