// An invoice's lines. A line of calls opens those calls.

import { Button } from "@mantine/core";
import { type Schemas, useGet, useTenant } from "../../api";
import { t } from "../../i18n";
import { Loaded, Page, SimpleTable, formatAmount, formatNumber, tenantPath, useParam, useUrlState } from "../../kit";
import { InvoiceActions } from "../../shop/billing/InvoiceActions";
import { Detail } from "../../shop/Detail";
import { monthOf, replacesText } from "../InvoiceTable";
import { LineCalls } from "./LineCalls";

type Line = Schemas["InvoiceLine"];

const subject = ({ description, detail }: Line) => (
  <>
    {description}
    <Detail>{detail}</Detail>
  </>
);

function Lines({ invoice }: { invoice: Schemas["InvoiceDocumentView"] }) {
  const [chosen, choose] = useUrlState("calls");
  // The API has no schema for the content, and an invoice of an early release has no lines.
  const lines = (invoice.document.lines as Line[] | undefined) ?? [];
  const keyOf = (line: Line) =>
    !invoice.corrects && line.kind === "calls" && [line.class ?? "all", line.product, line.customer].join(".");
  const button = (of: string | false) =>
    of && (
      <Button size="xs" variant={of === chosen ? "light" : "default"} onClick={() => choose(of)}>
        {t("View calls")}
      </Button>
    );
  // An older document does not name its lines' customers, so they share a list.
  const shown = lines.filter((line) => keyOf(line) === chosen);
  const [first, hasCustomers] = [shown[0], lines.some((line) => line.customer)];
  const title = shown.map((line) => line.description).join(", ");
  return (
    <>
      <SimpleTable
        label={t("Invoice")}
        rows={lines}
        rowKey={(line) => lines.indexOf(line)}
        columns={[
          { header: t("Description"), cell: subject },
          { header: t("Quantity"), align: "right", cell: ({ quantity }) => formatNumber(quantity, 2) },
          { header: t("Amount"), align: "right", cell: ({ amount }) => formatAmount(amount, invoice.currency) },
          { header: "", cell: (line) => button(keyOf(line)) },
        ]}
        empty={{ title: t("The details are in the PDF.") }}
      />
      {first && <LineCalls key={chosen} invoice={invoice} line={first} hasCustomers={hasCustomers} title={title} />}
    </>
  );
}

export default function InvoicePage() {
  const [tenant, number] = [useTenant(), useParam("number")];
  const query = useGet("/v1/tenants/{tenant}/invoices/{number}", { path: { tenant, number }, live: false });
  const invoice = query.data;
  const facts = invoice && [
    monthOf(invoice),
    `${t("Total")}: ${formatAmount(invoice.total, invoice.currency)}`,
    replacesText(invoice.replaces),
  ];
  return (
    <Page
      title={`${invoice?.kind === "credit_note" ? t("Credit note") : t("Invoice")} ${number}`}
      description={facts?.filter(Boolean).join(" · ")}
      breadcrumbs={[{ label: t("Invoices"), href: `${tenantPath(tenant)}?tab=invoices` }]}
      actions={invoice && <InvoiceActions invoice={invoice} />}
    >
      <Loaded query={query}>{(loaded) => <Lines invoice={loaded} />}</Loaded>
    </Page>
  );
}
