import { Button, Group } from "@mantine/core";
import { Suspense, lazy, useState } from "react";
import { api, isProvider, useGet, useMay, useSession } from "../../api";
import { t } from "../../i18n";
import { DescriptionList, FormDialog, Section, formatMoney, useForm } from "../../kit";
import { labelOf } from "../../kit/names";
import { May } from "../../kit/rights";
import { CLASS_OPTIONS, type Customer, DEFAULT_CLASSES, useManages, useOffers } from "../account";
import { PricingFields, planSummary } from "../fields/PricingFields";
import { useStanding } from "../standing/StandingBadge";

const SpecialPrices = lazy(() => import("../special/SpecialPrices"));

function PlanDialog({ customer, onClose }: { customer: Customer; onClose: () => void }) {
  const form = useForm({
    initial: customer,
    onSubmit: (body) => api.put("/v1/tenants/{tenant}", { path: { tenant: customer.name ?? "" }, body }),
    effect: (body) => ({ url: `/v1/tenants/${customer.name}`, body }),
    success: t("Plan changed"),
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title={t("Change the plan of {name}", { name: labelOf(customer) })} onClose={onClose}>
      <PricingFields customer={form.values} />
    </FormDialog>
  );
}

export function PlanCard({ customer }: { customer: Customer }) {
  const { account, currency } = customer;
  const manages = useManages(customer.name ?? "");
  const isStaff = isProvider(useSession());
  const probation = useStanding(customer.name ?? "")?.probation;
  const note = probation ? t("The limits of the probation apply as well.") : undefined;
  const { plans } = useOffers(currency);
  const path = { tenant: customer.name ?? "" };
  const enabled = useMay()("GET /v1/tenants/{tenant}/subscriptions") && Boolean(account);
  const held = useGet("/v1/tenants/{tenant}/subscriptions", { path, enabled, live: false }).data;
  const [open, setOpen] = useState<"plan" | "prices">();
  const onClose = () => setOpen(undefined);
  const describe = (name: string) => {
    const plan = plans.find((one) => one.name === name);
    const own = held?.items.find((one) => one.kind === "plan" && one.name === name && !one.customer);
    const text = plan ? `${plan.title || name} (${planSummary(plan, own?.unit_price)})` : (own?.title ?? name);
    return <div key={name}>{text}</div>;
  };
  const limit = (amount?: string | null) => (amount ? formatMoney(amount, currency) : t("No limit"));
  const allowed = CLASS_OPTIONS.filter(({ value }) => (account?.allow ?? DEFAULT_CLASSES).some((one) => one === value));
  const change = (
    <May to="PUT /v1/tenants/{tenant}">
      <Group gap="xs">
        {account && (
          <May to="PUT /v1/rate-decks/{key}">
            <Button size="xs" variant="default" onClick={() => setOpen("prices")}>
              {t("Special prices")}
            </Button>
          </May>
        )}
        <Button size="xs" variant="default" onClick={() => setOpen("plan")}>
          {account ? t("Change plan") : t("Start charging")}
        </Button>
      </Group>
    </May>
  );
  return (
    <Section title={t("Plan")} description={account ? note : t("Calls are not charged.")} actions={manages && change}>
      <DescriptionList
        items={[
          !!account && {
            label: t("Plans"),
            value: account.plans?.length ? account.plans.map(describe) : t("Pay as you go"),
          },
          !!account && isStaff && { label: t("Rate deck"), value: account.rate_deck },
          !!account && {
            label: t("May call"),
            value: allowed.map(({ label }) => label).join(", ") || t("Emergency only"),
          },
          !!account && { label: t("Daily spend limit"), value: limit(account.spend_limits?.daily) },
          !!account && { label: t("Monthly spend limit"), value: limit(account.spend_limits?.monthly) },
          { label: t("Concurrent calls"), value: customer.limits?.calls ?? t("No limit") },
        ]}
      />
      {open === "plan" && <PlanDialog {...{ customer, onClose }} />}
      <Suspense>{open === "prices" && <SpecialPrices {...{ customer, onClose }} />}</Suspense>
    </Section>
  );
}
