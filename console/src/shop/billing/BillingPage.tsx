import { Button } from "@mantine/core";
import { Wallet } from "lucide-react";
import { Suspense, lazy, useState } from "react";
import { type Schemas, useAll, useGet, useTenant } from "../../api";
import { type Customer, balanceTone, useManages } from "../../customers/account";
import { InvoiceTable } from "../../customers/InvoiceTable";
import { t } from "../../i18n";
import { EmptyState, Loaded, Loading, Page, PageTabs, Section, Stat, StatGrid, TextLink } from "../../kit";
import { formatAmount, formatDate, tenantPath } from "../../kit";
import { May } from "../../kit/rights";
import { isPositive } from "../money";
import { Banners, sumOpen } from "./Banners";
import { BillingDetails } from "./BillingDetails";
import { PayDialog } from "./PayDialog";
import { type Invoice, PAYMENT_SETTINGS } from "./payment";
import { PaymentMethods } from "./PaymentMethods";
import { PaymentResult } from "./PaymentResult";
import { Payments } from "./Payments";
import { Preview } from "./Preview";
import { TransferDialog } from "./staffDialogs";

const Subscriptions = lazy(async () => ({ default: (await import("./Subscriptions")).Subscriptions }));
const Usage = lazy(async () => ({ default: (await import("../../customers/page/Usage")).Usage }));
const TerminationCard = lazy(() => import("../../customers/contract/TerminationCard"));

const DESCRIPTION = t("Your balance, invoices and payments.");

interface FigureProps {
  customer: Customer;
  unpaid?: Invoice[];
  overdue: Invoice[];
  preview?: Schemas["InvoicePreviewView"];
}

function Figures({ customer, unpaid, overdue, preview }: FigureProps) {
  const { name: tenant = "", currency } = customer;
  const account = useGet("/v1/tenants/{tenant}/account", { path: { tenant } }).data;
  const terms = [
    isPositive(account?.credit_limit) &&
      t("Credit limit {amount}", { amount: formatAmount(account?.credit_limit, currency) }),
    isPositive(account?.held) && t("{amount} reserved for orders", { amount: formatAmount(account?.held, currency) }),
    isPositive(account?.survival_reserved) &&
      t("{amount} reserved for outages", { amount: formatAmount(account?.survival_reserved, currency) }),
  ];
  const [nextDue] = unpaid?.map(({ due }) => due).sort() ?? [];
  return (
    <StatGrid>
      <Stat
        label={t("Balance")}
        value={formatAmount(account?.balance, currency)}
        tone={account && balanceTone(account, customer)}
        hint={terms.filter(Boolean).join(" · ")}
      />
      <Stat
        label={t("Unpaid invoices")}
        value={unpaid && formatAmount(sumOpen(unpaid), currency)}
        tone={overdue.length > 0 ? "bad" : undefined}
        hint={
          nextDue &&
          t("{count, plural, one {# invoice} other {# invoices}}, due {date}", {
            count: unpaid?.length ?? 0,
            date: formatDate(nextDue),
          })
        }
      />
      {preview && (
        <Stat
          label={t("This month so far")}
          value={formatAmount(preview.total, currency)}
          hint={t("With monthly fees")}
        />
      )}
      <Stat label={t("Calls this month")} value={formatAmount(account?.spent_this_month, currency)} />
    </StatGrid>
  );
}

function Billing({ customer }: { customer: Customer }) {
  const { name: tenant = "", currency = "" } = customer;
  const [path, manages, isInvoiced] = [{ tenant }, useManages(tenant), Boolean(customer.account?.invoices)];
  const [dialog, setDialog] = useState<"top-up" | "overdue" | "transfer">();
  const settings = useGet(PAYMENT_SETTINGS, { path });
  const preview = useGet("/v1/tenants/{tenant}/invoice-preview", { path, live: false });
  const unpaid = useAll("/v1/tenants/{tenant}/invoices", { path }).data?.filter(({ open }) => isPositive(open));
  const overdue = unpaid?.filter((invoice) => invoice.status === "overdue" && !invoice.debit) ?? [];
  const onClose = () => setDialog(undefined);
  const actions = (
    <>
      {manages && (
        <May to="POST /v1/tenants/{tenant}/bank-transfers">
          <Button variant="default" onClick={() => setDialog("transfer")}>
            {t("Enter bank transfer")}
          </Button>
        </May>
      )}
      {settings.data?.available && (
        <May to="POST /v1/tenants/{tenant}/payments">
          <Button onClick={() => setDialog("top-up")}>{t("Top up")}</Button>
        </May>
      )}
    </>
  );
  const overview = (
    <>
      <Loaded query={preview}>{(data) => <Preview preview={data} isInvoiced={isInvoiced} />}</Loaded>
      <Suspense fallback={<Loading />}>
        <Subscriptions />
      </Suspense>
      <Suspense>
        <Usage customer={customer} />
      </Suspense>
      <Suspense>
        <TerminationCard tenant={tenant} />
      </Suspense>
    </>
  );
  const whyEmpty = isInvoiced
    ? t("Each month with charges gets an invoice when it has ended.")
    : t("Invoices are turned off for this account.");
  const invoices = <InvoiceTable {...{ tenant, whyEmpty }} canIssue={manages && isInvoiced} hasAccount />;
  const methods = <Loaded query={settings}>{(data) => <PaymentMethods settings={data} />}</Loaded>;
  return (
    <Page title={t("Billing")} description={DESCRIPTION} actions={actions}>
      <PaymentResult />
      <Banners overdue={overdue} settings={settings.data} onPay={() => setDialog("overdue")} />
      <Figures {...{ customer, unpaid, overdue }} preview={preview.data} />
      <PageTabs
        tabs={[
          { value: "overview", label: t("This month"), content: overview },
          { value: "invoices", label: t("Invoices"), content: invoices },
          { value: "payments", label: t("Payments"), content: <Payments /> },
          { value: "methods", label: t("Payment methods"), content: methods },
          isInvoiced && { value: "details", label: t("Billing details"), content: <BillingDetails /> },
        ]}
      />
      {dialog === "top-up" && <PayDialog {...{ tenant, onClose }} />}
      {dialog === "overdue" && (
        <PayDialog
          {...{ tenant, onClose }}
          atLeast={sumOpen(overdue)}
          invoice={overdue.length === 1 ? overdue[0] : undefined}
        />
      )}
      {dialog === "transfer" && <TransferDialog {...{ tenant, currency, onClose }} />}
    </Page>
  );
}

export default function BillingPage() {
  const tenant = useTenant();
  const manages = useManages(tenant);
  const customer = useGet("/v1/tenants/{tenant}", { path: { tenant } });
  if (customer.data?.account) return <Billing customer={customer.data} />;
  const advice = manages ? (
    <TextLink href={tenantPath(tenant)}>{t("Start charging this customer")}</TextLink>
  ) : (
    t("Your provider bills you separately.")
  );
  return (
    <Page title={t("Billing")} description={DESCRIPTION}>
      <Loaded query={customer}>
        {() => (
          <Section>
            <EmptyState icon={Wallet} title={t("This account has no balance")} description={advice} />
          </Section>
        )}
      </Loaded>
    </Page>
  );
}
