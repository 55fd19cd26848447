import { Button } from "@mantine/core";
import { useState } from "react";
import { api } from "../../api";
import { DescriptionList, FormDialog, Section, formatMoney, useForm } from "../../kit";
import { CLASS_OPTIONS, type Customer, DEFAULT_CLASSES, useManages, useOffers } from "../account";
import { PricingFields, planSummary } from "../fields/PricingFields";
import { useStanding } from "../standing/StandingBadge";

function PlanDialog({ customer, onClose }: { customer: Customer; onClose: () => void }) {
  const form = useForm({
    initial: customer,
    onSubmit: (body) => api.put("/v1/tenants/{tenant}", { path: { tenant: customer.name ?? "" }, body }),
    success: "Plan changed",
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title={`Change the plan of ${customer.name}`} onClose={onClose}>
      <PricingFields customer={form.values} />
    </FormDialog>
  );
}

export function PlanCard({ customer }: { customer: Customer }) {
  const { account, currency } = customer;
  const manages = useManages(customer.name ?? "");
  const probation = useStanding(customer.name ?? "")?.probation;
  const note = probation ? "The limits of the probation apply as well." : undefined;
  const { plans } = useOffers(currency);
  const [isOpen, setOpen] = useState(false);
  const describe = (name: string) => {
    const plan = plans.find((one) => one.name === name);
    return <div key={name}>{plan ? `${name} (${planSummary(plan)})` : name}</div>;
  };
  const limit = (amount?: string | null) => (amount ? formatMoney(amount, currency) : "No limit");
  const allowed = CLASS_OPTIONS.filter(({ value }) => (account?.allow ?? DEFAULT_CLASSES).some((one) => one === value));
  const change = (
    <Button size="xs" variant="default" onClick={() => setOpen(true)}>
      {account ? "Change plan" : "Start charging"}
    </Button>
  );
  return (
    <Section title="Plan" description={account ? note : "Calls are not charged."} actions={manages && change}>
      <DescriptionList
        items={[
          !!account && { label: "Plans", value: account.plans?.length ? account.plans.map(describe) : "Pay as you go" },
          !!account && { label: "Rate deck", value: account.rate_deck },
          !!account && { label: "May call", value: allowed.map(({ label }) => label).join(", ") || "Emergency only" },
          !!account && { label: "Daily spend limit", value: limit(account.spend_limits?.daily) },
          !!account && { label: "Monthly spend limit", value: limit(account.spend_limits?.monthly) },
          { label: "Concurrent calls", value: customer.limits?.calls ?? "No limit" },
        ]}
      />
      {isOpen && <PlanDialog customer={customer} onClose={() => setOpen(false)} />}
    </Section>
  );
}
