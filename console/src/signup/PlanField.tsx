import { Group, Radio, SimpleGrid, Text } from "@mantine/core";
import { Check } from "lucide-react";
import { formatAmount, plural, useField } from "../kit";
import { featureLabel } from "../shop/features";
import classes from "./signup.module.css";
import type { Offer, Plan } from "./visitor";

function benefits(plan: Plan, currency: string): string[] {
  const isPerExtension = Number(plan.per_extension) > 0;
  const further = plan.included_extensions > 0 ? "further " : "";
  return [
    isPerExtension && plan.included_extensions > 0 && `${plural(plan.included_extensions, "extension")} included`,
    isPerExtension
      ? `${formatAmount(plan.per_extension, currency)} a month per ${further}extension`
      : "No fee per extension",
    plan.free_minutes > 0 && `${plural(plan.free_minutes, "free minute")} a month`,
    ...plan.features.map(featureLabel),
  ].filter((benefit) => benefit !== false);
}

function PlanCard({ plan, offer }: { plan: Plan; offer: Offer }) {
  return (
    <Radio.Card value={plan.name} className={classes.plan}>
      <Group justify="space-between" wrap="nowrap" w="100%">
        <Text fw={650}>{plan.title}</Text>
        <Radio.Indicator size="xs" />
      </Group>
      <Text size="sm" c="dimmed">
        <Text span fz={26} fw={700} c="var(--mantine-color-text)">
          {formatAmount(plan.monthly, offer.currency)}
        </Text>{" "}
        a month{offer.added_tax_percent && ", plus tax"}
      </Text>
      {plan.description && (
        <Text size="sm" c="dimmed" mb={4}>
          {plan.description}
        </Text>
      )}
      {benefits(plan, offer.currency).map((benefit) => (
        <Group key={benefit} gap={8} wrap="nowrap" align="start">
          <Check size={15} color="var(--tone-good)" style={{ flex: "none", marginTop: 3 }} />
          <Text size="sm">{benefit}</Text>
        </Group>
      ))}
    </Radio.Card>
  );
}

export function PlanField({ offer }: { offer: Offer }) {
  const { value, error, onChange } = useField<string>("plan", { label: "A plan", required: true });
  return (
    <Radio.Group aria-label="Plans" value={value ?? null} onChange={onChange} error={error}>
      <SimpleGrid cols={{ base: 1, xs: Math.min(2, offer.plans.length) }}>
        {offer.plans.map((plan) => (
          <PlanCard key={plan.name} plan={plan} offer={offer} />
        ))}
      </SimpleGrid>
    </Radio.Group>
  );
}
