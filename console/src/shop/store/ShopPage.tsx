import { SimpleGrid, Stack, Title } from "@mantine/core";
import { Hash, ShoppingBag } from "lucide-react";
import { type ReactNode, useState } from "react";
import { useSession, useTenant } from "../../api";
import { rich, t } from "../../i18n";
import { EmptyState, LinkButton, Loaded, Page, Section, TextLink, tenantPath } from "../../kit";
import { PayDialog } from "../billing/PayDialog";
import { PaymentResult } from "../billing/PaymentResult";
import { type Catalog, productsOf, sellsNumbers, useCatalog } from "../catalog";
import { ContractNotice } from "../ContractNotice";
import { NextPlan } from "../NextPlan";
import { AddonCard, HandsetCard, PlanCard } from "./cards";
import { OrderBlocker } from "./OrderBlocker";
import { type Choice, OrderDialog } from "./OrderDialog";

function Shelf({ title, children }: { title: string; children: ReactNode[] }) {
  if (children.length === 0) return null;
  return (
    <Stack component="section" aria-label={title} gap="sm">
      <Title order={2}>{title}</Title>
      <SimpleGrid cols={{ base: 1, sm: 2, lg: 3 }}>{children}</SimpleGrid>
    </Stack>
  );
}

function NothingOnSale({ currency }: { currency: string }) {
  const advice =
    useSession().role === "operator" ? (
      <>
        {rich("The shop shows the public <link>plans</link> and the <link2>products</link2> in {currency}.", {
          link: (text) => <TextLink href="/plans">{text}</TextLink>,
          link2: (text) => <TextLink href="/products">{text}</TextLink>,
          currency,
        })}
      </>
    ) : (
      t("Ask your provider for another plan or more features.")
    );
  return (
    <Section>
      <EmptyState icon={ShoppingBag} title={t("No plans, add-ons or phones are on sale")} description={advice} />
    </Section>
  );
}

function Shelves({ catalog }: { catalog: Catalog }) {
  const tenant = useTenant();
  const [choice, onChoose] = useState<Choice>();
  const [topUp, setTopUp] = useState<number>();
  const [addons, handsets] = [productsOf(catalog, "addon"), productsOf(catalog, "hardware")];
  if (catalog.plans.length + addons.length + handsets.length === 0) return <NothingOnSale {...catalog} />;
  return (
    <>
      {!choice && <PaymentResult />}
      <OrderBlocker catalog={catalog} />
      <NextPlan tenant={tenant} next={catalog.next_plan} />
      <ContractNotice />
      <Shelf title={t("Plans")}>
        {catalog.plans.map((item) => (
          <PlanCard key={item.name} {...{ catalog, item, onChoose }} />
        ))}
      </Shelf>
      <Shelf title={t("Add-ons")}>
        {addons.map((item) => (
          <AddonCard key={item.name} {...{ catalog, item, onChoose }} />
        ))}
      </Shelf>
      <Shelf title={t("Desk phones")}>
        {handsets.map((item) => (
          <HandsetCard key={item.name} {...{ catalog, item, onChoose }} />
        ))}
      </Shelf>
      {choice && <OrderDialog choice={choice} onTopUp={setTopUp} onClose={() => onChoose(undefined)} />}
      {topUp !== undefined && (
        <PayDialog tenant={tenant} atLeast={topUp} returnTo={location.pathname} onClose={() => setTopUp(undefined)} />
      )}
    </>
  );
}

export default function ShopPage() {
  const [tenant, catalog] = [useTenant(), useCatalog()];
  const tax = catalog.data?.tax_is_added ? ` ${t("Prices exclude tax.")}` : "";
  const buy = (
    <LinkButton href={tenantPath(tenant, "numbers", "buy")} leftSection={<Hash size={16} />}>
      {t("Buy a number")}
    </LinkButton>
  );
  return (
    <Page
      title={t("Shop")}
      description={t("Monthly fees are charged pro rata. A cheaper plan starts with the next month.{tax}", { tax })}
      actions={sellsNumbers(catalog.data) && buy}
    >
      <Loaded query={catalog}>{(data) => <Shelves catalog={data} />}</Loaded>
    </Page>
  );
}
