// A customer at a glance. It is also the home page of the customer's administrator.

import { Button, SimpleGrid } from "@mantine/core";
import { Suspense, lazy, useState } from "react";
import { type Schemas, isProvider, useAllows, useGet, useMay, useSession, useTenant } from "../../api";
import { rich, t } from "../../i18n";
import { Loaded, Loading, Page, PageTabs, Stat, StatGrid, TextLink, formatAmount, tenantPath } from "../../kit";
import { labelOf, useName } from "../../kit/names";
import { InvoiceTable } from "../InvoiceTable";
import { type Customer, balanceTone, useManages } from "../account";
import { StandingBadge, useStanding } from "../standing/StandingBadge";
import { StandingCard } from "../standing/StandingCard";
import { StandingNotice } from "../standing/StandingNotice";
import { ChargeDialog, WriteOffDialog } from "./chargeDialogs";
import { ENTRY_KINDS, EntryDialog, type EntryKind } from "./EntryDialog";
import { Ledger } from "./Ledger";
import { Notices } from "./Notices";
import { NumbersCard } from "./NumbersCard";
import { PlanCard } from "./PlanCard";
import { Shares } from "./Shares";

// The chart library would take the page over the budget of a first page.
const Usage = lazy(() => import("./Usage").then((module) => ({ default: module.Usage })));
const SetupCard = lazy(() => import("../../setup/SetupCard"));
const PhoneStats = lazy(() => import("./PhoneStats"));
const TerminationCard = lazy(() => import("../contract/TerminationCard"));
const LastDayNotice = lazy(() => import("../contract/LastDayNotice"));
const ArchiveCard = lazy(() => import("../../migration/ArchiveCard"));
const MoveNotice = lazy(() => import("../../migration/MoveNotice"));

type Account = Schemas["AccountView"];

function EntryButtons({ tenant, account: { currency, balance } }: { tenant: string; account: Account }) {
  const [open, setOpen] = useState<EntryKind>();
  const [task, setTask] = useState<"charge" | "write-off">();
  const onClose = () => setTask(undefined);
  return (
    <>
      {Number(balance) < 0 && (
        <Button variant="default" onClick={() => setTask("write-off")}>
          {t("Write off")}
        </Button>
      )}
      <Button variant="default" onClick={() => setTask("charge")}>
        {t("Add charge")}
      </Button>
      {task === "charge" && <ChargeDialog {...{ tenant, currency, onClose }} />}
      {task === "write-off" && <WriteOffDialog {...{ tenant, currency, onClose }} />}
      {(["adjustment", "refund", "top_up"] as const).map((kind) => (
        <Button key={kind} variant={kind === "top_up" ? "filled" : "default"} onClick={() => setOpen(kind)}>
          {ENTRY_KINDS[kind].verb}
        </Button>
      ))}
      {open && (
        <EntryDialog tenant={tenant} currency={currency} entry={{ kind: open }} onClose={() => setOpen(undefined)} />
      )}
    </>
  );
}

function Figures({ customer, account }: { customer: Customer; account?: Account }) {
  const { name = "", currency, calls, registrations } = customer;
  const isOwn = !isProvider(useSession());
  const money = (amount?: string) => formatAmount(amount, currency);
  const terms = [
    Number(account?.credit_limit) > 0 && t("Credit limit {amount}", { amount: money(account?.credit_limit) }),
    Number(account?.reserved) > 0 && t("{amount} reserved for live calls", { amount: money(account?.reserved) }),
    Number(account?.survival_reserved) > 0 &&
      t("{amount} reserved for outages", { amount: money(account?.survival_reserved) }),
  ];
  const tone = account && balanceTone(account, customer);
  return (
    <StatGrid>
      {customer.account && (
        <>
          <Stat
            label={t("Balance")}
            value={money(account?.balance)}
            tone={tone}
            hint={terms.filter(Boolean).join(" · ")}
          />
          <Stat label={t("Call charges today")} value={money(account?.spent_today)} />
          <Stat label={t("Call charges this month")} value={money(account?.spent_this_month)} />
        </>
      )}
      <Stat
        label={t("Live calls")}
        value={calls}
        hint={
          <TextLink href={tenantPath(name, "registrations")}>
            {t("{count, plural, one {# registered phone} other {# registered phones}}", { count: registrations ?? 0 })}
          </TextLink>
        }
      />
      <Suspense>{isOwn && <PhoneStats tenant={name} />}</Suspense>
    </StatGrid>
  );
}

function WhyNoInvoice({ customer: { name = "", account, timezone } }: { customer: Customer }) {
  const manages = useManages(name);
  if (account?.invoices) {
    const zone = timezone?.replaceAll("_", " ");
    return t("The first invoice is issued when this month has ended ({zone} time), if the month has charges.", {
      zone,
    });
  }
  if (!manages) return t("Invoices are turned off for this account. Your provider can turn them on.");
  return (
    <>
      {rich("This customer gets no invoices until you <link>choose an invoice issuer</link>.", {
        link: (text) => <TextLink href={tenantPath(name, "settings")}>{text}</TextLink>,
      })}
    </>
  );
}

function Content({ customer, account }: { customer: Customer; account?: Account }) {
  const { name: tenant = "", currency = "" } = customer;
  const [manages, standing, may] = [useManages(tenant), useStanding(tenant), useMay()];
  const overview = (
    <>
      <Suspense fallback={<Loading />}>
        <Usage customer={customer} />
      </Suspense>
      <SimpleGrid cols={{ base: 1, md: 2 }} spacing="lg">
        <PlanCard customer={customer} />
        <NumbersCard tenant={tenant} />
      </SimpleGrid>
      {manages && standing && (
        <StandingCard tenant={tenant} view={standing} isInvoiced={!!customer.account?.invoices} />
      )}
      <Suspense>{account && (manages || account.last_day) && <TerminationCard tenant={tenant} />}</Suspense>
      <Suspense>{may("GET /v1/tenants/{tenant}/archive") && <ArchiveCard tenant={tenant} />}</Suspense>
    </>
  );
  const canIssue = manages && Boolean(customer.account?.invoices);
  const whyEmpty = <WhyNoInvoice customer={customer} />;
  const invoices = <InvoiceTable {...{ tenant, canIssue, whyEmpty }} hasAccount={Boolean(customer.account)} />;
  return (
    <>
      <Suspense>{may("GET /v1/tenant-moves") && <MoveNotice tenant={tenant} />}</Suspense>
      <Figures customer={customer} account={account} />
      {standing && <StandingNotice tenant={tenant} view={standing} />}
      <Suspense>{account?.last_day && <LastDayNotice tenant={tenant} day={account.last_day} />}</Suspense>
      <Notices customer={customer} account={account} />
      <PageTabs
        tabs={[
          { value: "overview", label: t("Overview"), content: overview },
          !!customer.account && { value: "ledger", label: t("Ledger"), content: <Ledger {...{ tenant, currency }} /> },
          { value: "invoices", label: t("Invoices"), content: invoices },
          { value: "shares", label: manages ? t("Shares") : t("Limits"), content: <Shares tenant={tenant} /> },
        ]}
      />
    </>
  );
}

export default function CustomerPage() {
  const [tenant, session] = [useTenant(), useSession()];
  const manages = useManages(tenant);
  const mayBook = useAllows("POST /v1/tenants/{tenant}/ledger");
  const customer = useGet("/v1/tenants/{tenant}", { path: { tenant } });
  const { domain, timezone, reseller, account: terms } = customer.data ?? {};
  const read = useGet("/v1/tenants/{tenant}/account", { path: { tenant }, enabled: Boolean(terms) });
  const account = terms ? read.data : undefined;
  const standing = useStanding(tenant)?.standing ?? "active";
  const seller = useName("tenant", reseller);
  const facts = [
    domain,
    timezone?.replaceAll("_", " "),
    session.role === "operator" && reseller && t("Resold by {reseller}", { reseller: seller }),
  ];
  return (
    <Page
      title={labelOf(customer.data ?? { name: tenant })}
      badge={standing !== "active" && <StandingBadge standing={standing} />}
      description={facts.filter(Boolean).join(" · ")}
      breadcrumbs={isProvider(session) ? [{ label: t("Customers"), href: "/customers" }] : undefined}
      actions={manages && mayBook && account && <EntryButtons tenant={tenant} account={account} />}
    >
      <Suspense>{session.role === "tenant_admin" && !session.viewed && <SetupCard />}</Suspense>
      <Loaded query={customer}>{(data) => <Content customer={data} account={account} />}</Loaded>
    </Page>
  );
}
