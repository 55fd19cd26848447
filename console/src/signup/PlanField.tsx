import { Group, Radio, SimpleGrid, Text } from "@mantine/core";
import { Check } from "lucide-react";
import { rich, t } from "../i18n";
import { formatAmount, useField } from "../kit";
import { featureLabel } from "../shop/features";
import { bundleText, commitmentTexts } from "../shop/terms";
import classes from "./signup.module.css";
import type { Offer, Plan } from "./visitor";

function benefits(plan: Plan, currency: string): string[] {
  const isPerExtension = Number(plan.per_extension) > 0;
  return [
    isPerExtension &&
      plan.included_extensions > 0 &&
      t("{count, plural, one {# extension} other {# extensions}} included", { count: plan.included_extensions }),
    isPerExtension
      ? t("{amount} a month per {included, plural, =0 {extension} other {further extension}}", {
          amount: formatAmount(plan.per_extension, currency),
          included: plan.included_extensions,
        })
      : t("No fee per extension"),
    ...(plan.minute_bundles ?? []).map(bundleText),
    plan.free_minutes > 0 &&
      t("{count, plural, one {# free minute} other {# free minutes}} a month", { count: plan.free_minutes }),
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
        {rich("{amount} a month", {
          amount: (
            <Text span fz={26} fw={700} c="var(--mantine-color-text)">
              {formatAmount(plan.monthly, offer.currency)}
            </Text>
          ),
        })}
        {offer.added_tax_percent && t(", plus tax")}
        {commitmentTexts(plan).map((term) => (
          <Text key={term} span inherit display="block">
            {term}
          </Text>
        ))}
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
  const { value, error, onChange } = useField<string>("plan", { label: t("A plan"), required: true });
  return (
    <Radio.Group aria-label={t("Plans")} value={value ?? null} onChange={onChange} error={error}>
      <SimpleGrid cols={{ base: 1, xs: Math.min(2, offer.plans.length) }}>
        {offer.plans.map((plan) => (
          <PlanCard key={plan.name} plan={plan} offer={offer} />
        ))}
      </SimpleGrid>
    </Radio.Group>
  );
}
