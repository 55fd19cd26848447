import { Progress, Text } from "@mantine/core";
import { Package } from "lucide-react";
import { type Schemas, useTenant } from "../../api";
import { t } from "../../i18n";
import { LinkButton, Loaded, Section, SimpleTable, TextLink, formatAmount, formatPhone, tenantPath } from "../../kit";
import { useName } from "../../kit/names";
import { May } from "../../kit/rights";
import { CancelAddon } from "../CancelAddon";
import { useSubscriptions } from "../catalog";
import { ContractNotice } from "../ContractNotice";
import { Detail } from "../Detail";
import { NextPlan } from "../NextPlan";
import { advanceText, bundleUseText, chargedUntilText, minimumUntilText } from "../terms";

type Subscription = Schemas["SubscriptionView"];

const KINDS = {
  plan: t("Plan"),
  extensions: t("Extensions"),
  number: t("Number"),
  addon: t("Add-on"),
  surcharge: t("Surcharge"),
};

function Item({ item }: { item: Subscription }) {
  const { title, number, customer, months_in_advance: months, charged_until: until } = item;
  const [tenant, buyer] = [useTenant(), useName("tenant", customer ?? "")];
  return (
    <>
      {number ? (
        <TextLink href={tenantPath(customer ?? tenant, "numbers", number)}>{formatPhone(number)}</TextLink>
      ) : (
        title
      )}
      <Detail>
        {[number && title, customer && t("Resold to {customer}", { customer: buyer })].filter(Boolean).join(" · ")}
      </Detail>
      <Detail>{[advanceText(months), chargedUntilText(until)].filter(Boolean).join(" · ")}</Detail>
      <Detail>{minimumUntilText(item.minimum_until)}</Detail>
    </>
  );
}

function BundleUse({ bundle }: { bundle: Schemas["BundleView"] }) {
  return (
    <div>
      <Text size="sm" mb={4}>
        {bundleUseText(bundle)}
      </Text>
      <Progress aria-label={bundle.name} value={Math.min(100, (100 * bundle.used_s) / Math.max(1, bundle.seconds))} />
    </div>
  );
}

export function Subscriptions() {
  const [tenant, query] = [useTenant(), useSubscriptions()];
  const { items, monthly, currency, tax_is_added } = query.data ?? {};
  const total = `${t("{amount} a month", { amount: formatAmount(monthly, currency) })}${tax_is_added ? t(", plus tax") : ""}.`;
  const shop = (
    <May to="POST /v1/tenants/{tenant}/orders">
      <LinkButton href={tenantPath(tenant, "shop")} size="xs" variant="default">
        {t("Open the shop")}
      </LinkButton>
    </May>
  );
  const cancel = ({ kind, name, title, can_cancel, customer }: Subscription) =>
    kind === "addon" && can_cancel && !customer && <CancelAddon size="xs" {...{ tenant, name, title }} />;
  return (
    <Section title={t("Subscriptions")} description={!!items?.length && total} actions={shop}>
      <NextPlan tenant={tenant} next={query.data?.next_plan} />
      <ContractNotice />
      <Loaded query={query}>
        {({ items: rows }) => (
          <SimpleTable
            label={t("Subscriptions")}
            rows={rows}
            rowKey={(row) => rows.indexOf(row)}
            columns={[
              { header: t("Item"), cell: (item) => <Item item={item} /> },
              { header: t("Type"), secondary: true, cell: ({ kind }) => KINDS[kind] },
              { header: t("Quantity"), align: "right", secondary: true, cell: ({ quantity }) => quantity },
              { header: t("Monthly"), align: "right", cell: (item) => formatAmount(item.monthly, currency) },
              rows.some(cancel) && { header: "", cell: cancel },
            ]}
            empty={{ icon: Package, title: t("No monthly fees"), description: t("You pay only for your calls.") }}
          />
        )}
      </Loaded>
      {query.data?.minute_bundles?.map((bundle) => (
        <BundleUse key={bundle.name} bundle={bundle} />
      ))}
    </Section>
  );
}
