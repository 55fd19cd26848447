import { Page } from "../kit";
import { InvoiceTable } from "./InvoiceTable";

export default function Invoices() {
  return (
    <Page title="Invoices" description="Your customers' monthly invoices and credit notes, and whether they are paid.">
      <InvoiceTable whyEmpty="After each month, every customer with charges and an invoice issuer gets one." />
    </Page>
  );
}
