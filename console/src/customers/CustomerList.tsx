// The provider's or the reseller's customers, their balances, and their fraud blocks.

import { Group } from "@mantine/core";
import { Building2, Plus, ShieldCheck, Wallet } from "lucide-react";
import { Suspense, lazy, useState } from "react";
import { type Schemas, useAll, useMay, useSession } from "../api";
import { t } from "../i18n";
import {
  DataTable,
  LinkButton,
  Page,
  PageTabs,
  StatusBadge,
  formatAmount,
  formatDate,
  formatNumber,
  humanize,
  tenantPath,
} from "../kit";
import { labelOf, tenantName } from "../kit/names";
import { May } from "../kit/rights";
import { Detail } from "../shop/Detail";
import { type Customer, balanceTone, usePlanTitle } from "./account";
import { BLOCK_COLUMNS } from "./blocks";
import { SelectionBar } from "./bulk/SelectionBar";
import { StandingBadge } from "./standing/StandingBadge";

const ChangeList = lazy(() => import("./bulk/ChangeList"));

const newCustomer = (
  <May to="PUT /v1/tenants/{tenant}">
    <LinkButton href="/customers/new" leftSection={<Plus size={16} />}>
      {t("Add customer")}
    </LinkButton>
  </May>
);

const dayText = (day?: string | null) => formatDate(day, "UTC");

function Status(props: { customer: Customer; account?: Schemas["AccountView"]; isBlocked?: boolean }) {
  const { customer, account, isBlocked } = props;
  const tone = account && balanceTone(account, customer);
  const standing = account?.standing ?? "active";
  return (
    <Group gap={4}>
      {customer.staged && <StatusBadge tone="info">{t("Staged")}</StatusBadge>}
      {standing !== "active" && <StandingBadge standing={standing} />}
      {account?.last_day && (
        <StatusBadge tone="warning">{t("Ends on {date}", { date: dayText(account.last_day) })}</StatusBadge>
      )}
      {isBlocked && <StatusBadge tone="bad">{t("Fraud block")}</StatusBadge>}
      {tone && <StatusBadge tone={tone}>{tone === "bad" ? t("No credit") : t("Low balance")}</StatusBadge>}
      {!customer.account && <StatusBadge>{t("Not charged")}</StatusBadge>}
      {account && !tone && isBlocked === false && standing === "active" && !customer.staged && (
        <StatusBadge tone="good">{t("Active")}</StatusBadge>
      )}
    </Group>
  );
}

function Customers() {
  const { role, tenant } = useSession();
  const accounts = new Map(useAll("/v1/accounts").data?.map((account) => [account.tenant, account]));
  const blocks = useAll("/v1/blocks").data;
  const blocked = blocks && new Set(blocks.map((block) => block.tenant));
  const planTitle = usePlanTitle();
  const [selected, setSelected] = useState<string[]>([]);
  const mayChange = useMay()("POST /v1/customer-changes");
  const filter = role === "reseller" ? `reseller:${tenant}` : undefined;
  const amount = (field: "balance" | "spent_this_month") => (customer: Customer) =>
    formatAmount(accounts.get(customer.name ?? "")?.[field], customer.currency);
  const status = ({ name = "", ...customer }: Customer) => (
    <Status customer={customer} account={accounts.get(name)} isBlocked={blocked?.has(name)} />
  );
  return (
    <DataTable
      list="/v1/tenants"
      label={t("Customers")}
      search={t("Name, domain or plan")}
      defaultSort="name"
      query={{ filter }}
      selection={mayChange ? { keys: selected, onChange: setSelected, labelOf } : undefined}
      toolbar={selected.length > 0 && <SelectionBar {...{ selected, filter }} onChange={setSelected} />}
      csv={["name", "domain", "timezone", "currency", "reseller", "account.rate_deck", "account.plans", "display_name"]}
      rowKey={(customer) => customer.name}
      rowHref={(customer) => tenantPath(customer.name ?? "")}
      columns={[
        { header: t("Customer"), sort: "name", cell: labelOf },
        { header: t("Status"), cell: status },
        { header: t("Plan"), secondary: true, cell: (customer) => customer.account?.plans?.map(planTitle).join(", ") },
        role === "operator" && {
          header: t("Reseller"),
          sort: "reseller",
          secondary: true,
          cell: (one) => tenantName(one.reseller),
        },
        {
          header: t("Phones"),
          sort: "registrations",
          align: "right",
          secondary: true,
          cell: (one) => formatNumber(one.registrations),
        },
        {
          header: t("Live calls"),
          sort: "calls",
          align: "right",
          secondary: true,
          cell: (one) => formatNumber(one.calls),
        },
        { header: t("Call charges this month"), align: "right", cell: amount("spent_this_month") },
        { header: t("Balance"), align: "right", cell: amount("balance") },
      ]}
      empty={{
        icon: Building2,
        title: t("No customers yet"),
        description: t("The wizard sets up a customer with its plan, credit, extensions and administrator."),
        action: newCustomer,
      }}
    />
  );
}

const AMOUNTS = [
  [t("Balance"), "balance"],
  [t("Reserved"), "reserved"],
  [t("Credit limit"), "credit_limit"],
  [t("Call charges today"), "spent_today"],
  [t("Call charges this month"), "spent_this_month"],
] as const;

const STANDINGS = ["active", "restricted", "suspended", "terminated"].map((value) => ({
  value,
  label: humanize(value),
}));

const customerCell = ({ tenant, customer_number: number }: Schemas["BalanceView"]) => (
  <>
    {tenantName(tenant)}
    <Detail>{number}</Detail>
  </>
);

const Balances = () => (
  <DataTable
    id="balances"
    list="/v1/accounts"
    label={t("Balances")}
    search={t("Customer")}
    defaultSort="balance"
    filters={[{ field: "standing", label: t("Standing"), options: STANDINGS }]}
    rowKey={(account) => account.tenant}
    rowHref={(account) => tenantPath(account.tenant)}
    columns={[
      { header: t("Customer"), sort: "tenant", cell: customerCell },
      {
        header: t("Standing"),
        sort: "standing",
        cell: (account) => <StandingBadge standing={account.standing ?? "active"} />,
      },
      { header: t("Last day"), sort: "last_day", secondary: true, cell: (account) => dayText(account.last_day) },
      { header: t("Rate deck"), sort: "rate_deck", secondary: true, cell: (account) => account.rate_deck },
      ...AMOUNTS.map(([header, field]) => ({
        header,
        sort: field,
        align: "right" as const,
        cell: (account: Schemas["BalanceView"]) => formatAmount(account[field], account.currency),
      })),
    ]}
    empty={{
      icon: Wallet,
      title: t("No accounts yet"),
      description: t("A customer that is charged for calls has a balance."),
    }}
  />
);

const Blocks = () => (
  <DataTable
    id="blocks"
    list="/v1/blocks"
    label={t("Fraud blocks")}
    search={t("Customer or extension")}
    defaultSort="-since"
    rowKey={(block) => `${block.tenant} ${block.extension}`}
    rowHref={(block) => tenantPath(block.tenant)}
    columns={[{ header: t("Customer"), sort: "tenant", cell: (block) => tenantName(block.tenant) }, ...BLOCK_COLUMNS]}
    empty={{
      icon: ShieldCheck,
      title: t("No extension is blocked"),
      description: t("Fraud detection blocks the outbound calls of an extension that reaches one of its thresholds."),
    }}
  />
);

export default function CustomerList() {
  const { role, tenant } = useSession();
  const changes = (
    <Suspense>
      <ChangeList />
    </Suspense>
  );
  const seesChanges = useMay()("GET /v1/customer-changes");
  const ownAccount = role === "reseller" && tenant && (
    <LinkButton href={tenantPath(tenant)} variant="default">
      {t("Your own account")}
    </LinkButton>
  );
  return (
    <Page
      title={t("Customers")}
      description={t("Your customers, with their plans, spending and balances.")}
      actions={
        <>
          {ownAccount}
          {newCustomer}
        </>
      }
    >
      <PageTabs
        tabs={[
          { value: "all", label: t("All customers"), content: <Customers /> },
          { value: "balances", label: t("Balances"), content: <Balances /> },
          { value: "blocks", label: t("Fraud blocks"), content: <Blocks /> },
          ...(seesChanges ? [{ value: "changes", label: t("Bulk changes"), content: changes }] : []),
        ]}
      />
    </Page>
  );
}
