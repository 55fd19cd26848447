// The invoices of one customer, or of all.

import { FileText } from "lucide-react";
import { type ReactNode, Suspense, lazy } from "react";
import { useAll, useAllows, useGet } from "../api";
import { locale, t } from "../i18n";
import { DataTable, TextLink, formatAmount, formatDate, tenantPath } from "../kit";
import { tenantName } from "../kit/names";
import { InvoiceActions } from "../shop/billing/InvoiceActions";
import { type Invoice, PAYMENT_SETTINGS, debitLabel } from "../shop/billing/payment";
import { Detail } from "../shop/Detail";
import { isPositive } from "../shop/money";
import { INVOICE_STATES, StateBadge, stateOptions } from "../shop/states";
import { InvoiceNowButton } from "./InvoiceNowButton";

const AccountStatement = lazy(() => import("./contract/AccountStatement"));

/** The middle of the period is in the invoiced month in every time zone. */
export const monthOf = ({ from, until }: Pick<Invoice, "from" | "until">) =>
  new Date((Date.parse(from) + Date.parse(until)) / 2).toLocaleDateString(locale, {
    month: "long",
    year: "numeric",
  });

export const replacesText = (number?: string | null) => number && t("Replaces {number}", { number });

const title = ({ tenant, number, kind, corrects, replaces, fault }: Invoice) => (
  <>
    <TextLink href={tenantPath(tenant, "invoices", number)}>{number}</TextLink>
    <Detail>{corrects && t("Credit note for {corrects}", { corrects })}</Detail>
    <Detail>{kind === "credit_note" && !corrects && t("Credit note")}</Detail>
    <Detail>{replacesText(replaces)}</Detail>
    <Detail>{fault && t("This invoice is wrong: {fault}", { fault })}</Detail>
  </>
);

const amounts = ({ total, open, credited, status, currency }: Invoice) => (
  <>
    {formatAmount(total, currency)}
    <Detail>
      {isPositive(open) && open !== total && t("{amount} unpaid", { amount: formatAmount(open, currency) })}
    </Detail>
    <Detail>
      {isPositive(credited) &&
        status !== "credited" &&
        t("{amount} credited", { amount: formatAmount(credited, currency) })}
    </Detail>
  </>
);

const taxes = ({ net, tax, tax_percent: rate, currency }: Invoice) =>
  net &&
  tax && (
    <>
      {formatAmount(tax, currency)}
      <Detail>
        {/* Several taxes can have different bases. */}
        {rate?.includes(",")
          ? `${rate}%`
          : t("{rate}% of {amount}", { rate: rate ?? "", amount: formatAmount(net, currency) })}
      </Detail>
    </>
  );

/** Shows nothing for an issuer that the session cannot read, such as the provider's on a reseller's own invoice. */
function IssuedBy({ name }: { name: string }) {
  const issuers = useAll("/v1/issuers", { enabled: useAllows("GET /v1/issuers"), live: false }).data;
  const issuer = issuers?.find((one) => one.name === name);
  return issuer && t("Issued by {issuer}", { issuer: issuer.postal_address?.name || issuer.address?.[0] || name });
}

const customer = ({ tenant, issuer }: Invoice) => (
  <>
    <TextLink href={tenantPath(tenant)}>{tenantName(tenant)}</TextLink>
    <Detail>{issuer && <IssuedBy name={issuer} />}</Detail>
  </>
);

interface InvoiceTableProps {
  tenant?: string;
  whyEmpty: ReactNode;
  /** Bounds on the date that a document bears. */
  period?: { since?: string; until?: string };
  /** Offers an invoice before the month's end. */
  canIssue?: boolean;
  /** Offers a statement of account. */
  hasAccount?: boolean;
}

export function InvoiceTable({ tenant, whyEmpty, period, canIssue, hasAccount }: InvoiceTableProps) {
  const settings = useGet(PAYMENT_SETTINGS, { path: { tenant: tenant ?? "" }, enabled: Boolean(tenant), live: false });
  const status = ({ status: state, debit }: Invoice) => (
    <>
      <StateBadge of={INVOICE_STATES} state={state} />
      <Detail>{debit && debitLabel(debit)}</Detail>
    </>
  );
  const canPay = (invoice: Invoice) => settings.data?.available && !invoice.debit?.submitted;
  const hasStatement = useAllows("GET /v1/tenants/{tenant}/statement") && hasAccount;
  const toolbar = tenant && (canIssue || hasStatement) && (
    <>
      {canIssue && <InvoiceNowButton tenant={tenant} />}
      <Suspense>{hasStatement && <AccountStatement tenant={tenant} />}</Suspense>
    </>
  );
  return (
    <DataTable
      id="invoices"
      list={tenant ? "/v1/tenants/{tenant}/invoices" : "/v1/invoices"}
      label={t("Invoices")}
      search={tenant ? false : t("Customer or invoice number")}
      filters={[{ field: "status", label: t("Status"), options: stateOptions(INVOICE_STATES) }]}
      toolbar={toolbar}
      query={period}
      defaultSort="-made"
      rowKey={(invoice) => invoice.number}
      columns={[
        { header: t("Invoice"), sort: "number", cell: title },
        !tenant && { header: t("Customer"), sort: "tenant", cell: customer },
        { header: t("Month"), sort: "from", cell: monthOf },
        { header: t("Status"), sort: "status", cell: status },
        { header: t("Date"), sort: "made", secondary: true, cell: ({ date }) => formatDate(date, "UTC") },
        { header: t("Due"), sort: "due", cell: ({ due, corrects }) => formatDate(corrects ? null : due) },
        !tenant && { header: t("Tax"), sort: "tax", align: "right", secondary: true, cell: taxes },
        { header: t("Total"), sort: "total", align: "right", cell: amounts },
        { header: "", cell: (invoice) => <InvoiceActions invoice={invoice} canPay={canPay(invoice)} /> },
      ]}
      empty={{ icon: FileText, title: t("No invoices yet"), description: whyEmpty }}
    />
  );
}
