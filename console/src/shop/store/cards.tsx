// The shop's cards for plans, add-ons and handsets.

import { Button, Card, Group, List, Stack, Text, Title } from "@mantine/core";
import { Check } from "lucide-react";
import type { ReactNode } from "react";
import { type Schemas, useTenant } from "../../api";
import { t, uncapitalize } from "../../i18n";
import { StatusBadge, formatAmount, formatNumber, humanize } from "../../kit";
import { CancelAddon } from "../CancelAddon";
import { type Catalog, type Product, useSubscriptions } from "../catalog";
import { featureLabel } from "../features";
import { isPositive } from "../money";
import { advanceText, bundleText, carriedTermText, commitmentTexts, termTexts } from "../terms";
import type { Choice } from "./OrderDialog";

interface CardProps {
  title: string;
  description: string;
  badge?: ReactNode;
  price: string;
  unit: string;
  /** The lines below the price, such as the minimum term. */
  terms?: string[];
  points: (string | false)[];
  action: ReactNode;
}

function OfferCard({ title, description, badge, price, unit, terms = [], points, action }: CardProps) {
  return (
    <Card role="group" aria-label={title}>
      <Stack gap="sm" h="100%">
        <div>
          <Group justify="space-between" gap="xs">
            <Title order={3}>{title}</Title>
            {badge}
          </Group>
          <Text size="sm" c="dimmed">
            {description}
          </Text>
        </div>
        <Text size="sm" c="dimmed">
          <Text span fz={24} fw={650} c="var(--mantine-color-text)">
            {price}
          </Text>{" "}
          {unit}
          {terms.map((term) => (
            <Text key={term} span inherit display="block">
              {term}
            </Text>
          ))}
        </Text>
        <List
          size="sm"
          spacing={4}
          flex={1}
          p={0}
          center
          icon={<Check size={15} color="var(--tone-good)" display="block" />}
        >
          {points.filter(Boolean).map((point) => (
            <List.Item key={String(point)}>{point}</List.Item>
          ))}
        </List>
        {action}
      </Stack>
    </Card>
  );
}

interface Props<Item> {
  catalog: Catalog;
  item: Item;
  onChoose: (choice: Choice) => void;
}

function ChooseButton(props: Omit<Props<Choice>, "catalog"> & { disabled: boolean; children: string }) {
  const { item, onChoose, disabled, children } = props;
  return (
    <Button
      variant="default"
      aria-label={`${children}: ${item.title}`}
      {...{ disabled }}
      onClick={() => onChoose(item)}
    >
      {children}
    </Button>
  );
}

function freeMinutes({ free_minutes, free_classes }: Schemas["CatalogPlanView"]) {
  const classes = free_classes.map((one) => uncapitalize(humanize(one))).join(", ");
  return (
    free_minutes > 0 &&
    t("{freeMinutes} free minutes{classes}", {
      freeMinutes: formatNumber(free_minutes),
      classes: classes && ` (${classes})`,
    })
  );
}

export function PlanCard({ catalog, item: plan, onChoose }: Props<Schemas["CatalogPlanView"]>) {
  const { name, title, description, included_extensions: included, per_extension, subscribed } = plan;
  const current = catalog.plans.find((one) => one.subscribed);
  const lost = current?.features.filter((feature) => !plan.features.includes(feature)).map(featureLabel) ?? [];
  const isContracted = ({ kind, name: own, customer }: Schemas["SubscriptionView"]) =>
    kind === "plan" && !customer && !catalog.plans.some((one) => one.name === own);
  const items = useSubscriptions().data?.items ?? [];
  const kept = items.filter(isContracted);
  const running = items.find((one) => one.kind === "plan" && !one.customer && one.name === current?.name);
  const [isLater, isNext] = [plan.starts_next_month, catalog.next_plan?.name === name];
  const now = current
    ? t("{title} replaces {title2} now.", { title, title2: current.title })
    : t("{title} starts now.", { title });
  const note = [
    isLater ? t("{title} starts with the next month. Until then you keep your plan.", { title }) : now,
    !isLater && plan.free_minutes > 0 && t("This month's free minutes are pro rata."),
    ...kept.map((one) =>
      t("You also keep and pay for {title}, which only your provider can end.", { title: one.title }),
    ),
    isPositive(per_extension) &&
      t("The fee is for your {count, plural, one {# extension} other {# extensions}}.", { count: catalog.extensions }),
    lost.length > 0 && t("These features end, unless an add-on has them: {lost}.", { lost: lost.join(", ") }),
  ];
  const choice: Choice = {
    kind: isLater ? "downgrade" : "plan",
    name,
    title,
    note: note.filter(Boolean).join(" "),
    terms: [...termTexts(plan), carriedTermText(running?.minimum_until)].filter(Boolean),
  };
  return (
    <OfferCard
      {...{ title, description }}
      badge={
        subscribed ? (
          <StatusBadge tone="good">{t("Your plan")}</StatusBadge>
        ) : (
          isNext && <StatusBadge tone="info">{t("From next month")}</StatusBadge>
        )
      }
      price={formatAmount(plan.monthly, catalog.currency)}
      unit={t("a month")}
      terms={commitmentTexts(plan)}
      points={[
        included > 0 && t("{count, plural, one {# extension} other {# extensions}} included", { count: included }),
        isPositive(per_extension) &&
          t("{amount} for each {included, plural, =0 {extension} other {further extension}}", {
            amount: formatAmount(per_extension, catalog.currency),
            included,
          }),
        ...(plan.minute_bundles ?? []).map(bundleText),
        freeMinutes(plan),
        ...plan.features.map(featureLabel),
      ]}
      action={
        !subscribed &&
        !isNext && (
          <ChooseButton item={choice} onChoose={onChoose} disabled={!catalog.can_order}>
            {t("Choose plan")}
          </ChooseButton>
        )
      }
    />
  );
}

export function AddonCard({ catalog, item, onChoose }: Props<Product>) {
  const { name, title, description, setup, per_extension, subscribed } = item;
  const tenant = useTenant();
  const own = useSubscriptions().data?.items.find((one) => one.kind === "addon" && one.name === name && !one.customer);
  const scope = per_extension
    ? ` ${t("The fee is for your {count, plural, one {# extension} other {# extensions}}.", { count: catalog.extensions })}`
    : "";
  const note = t("The add-on works at once, and you can cancel it at any time.{scope}", { scope });
  const choice: Choice = { kind: "addon", name, title, note };
  const add = (
    <ChooseButton item={choice} onChoose={onChoose} disabled={!catalog.can_order}>
      {t("Add")}
    </ChooseButton>
  );
  const once = isPositive(setup) ? ` ${t("+ {amount} set-up", { amount: formatAmount(setup, catalog.currency) })}` : "";
  return (
    <OfferCard
      {...{ title, description }}
      badge={subscribed && <StatusBadge tone="good">{t("Active")}</StatusBadge>}
      price={formatAmount(item.monthly, catalog.currency)}
      unit={(per_extension ? t("a month per extension") : t("a month")) + once}
      terms={[advanceText(item.months_in_advance)]}
      points={[...item.features.map(featureLabel), item.recording && t("Call recording")]}
      action={subscribed ? own?.can_cancel !== false && <CancelAddon {...{ tenant, name, title }} /> : add}
    />
  );
}

export function HandsetCard({ catalog, item, onChoose }: Props<Product>) {
  const { name, title, description, in_stock } = item;
  const note = t("The phone is added to your desk phones, with the settings for its extension.");
  const choice: Choice = { kind: "hardware", name, title, note };
  return (
    <OfferCard
      {...{ title, description }}
      badge={
        <StatusBadge tone={in_stock ? "good" : "neutral"}>{in_stock ? t("In stock") : t("Out of stock")}</StatusBadge>
      }
      price={formatAmount(item.setup, catalog.currency)}
      unit={t("once")}
      points={[]}
      action={
        <ChooseButton item={choice} onChoose={onChoose} disabled={!catalog.can_order || !in_stock}>
          {t("Order|verb")}
        </ChooseButton>
      }
    />
  );
}
