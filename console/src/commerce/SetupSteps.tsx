// Leads a provider through the pages that it needs before customers can sign up.

import { Button, Group, SimpleGrid, Text } from "@mantine/core";
import { useLocalStorage } from "@mantine/hooks";
import { Circle, CircleCheck } from "lucide-react";
import { useAll, useIsLimited } from "../api";
import { useHas } from "../dashboard/GettingStarted";
import { Section, TextLink } from "../kit";

function useSteps() {
  const [hasRange, hasSupplier] = [useHas("GET /v1/number-ranges"), useHas("GET /v1/number-suppliers")];
  const products = useAll("/v1/products", { live: false }).data;
  const plans = useAll("/v1/plans", { live: false }).data;
  return [
    { title: "Stock numbers", href: "/inventory?tab=ranges", isDone: hasRange || hasSupplier },
    { title: "Price the numbers", href: "/products", isDone: products?.some(({ kind }) => kind === "number") },
    { title: "Offer a plan", href: "/plans", isDone: plans?.some((plan) => plan.public) },
    { title: "Accept cards", href: "/payment-settings", isDone: useHas("GET /v1/payment-gateways") },
    { title: "Open sign-up", href: "/signup-pages", isDone: useHas("GET /v1/signup-pages") },
  ];
}

export function SetupSteps() {
  const steps = useSteps();
  const [isHidden, setHidden] = useLocalStorage({ key: "selling-steps-hidden", getInitialValueInEffect: false });
  const done = steps.filter(({ isDone }) => isDone).length;
  if (useIsLimited() || isHidden || done === steps.length || steps.some(({ isDone }) => isDone === undefined))
    return null;
  const hide = (
    <Button size="xs" variant="default" onClick={() => setHidden("yes")}>
      Hide
    </Button>
  );
  return (
    <Section title="Start selling" description={`${done} of ${steps.length} steps are done.`} actions={hide}>
      <SimpleGrid cols={{ base: 1, xs: 3, lg: 5 }} spacing="xs">
        {steps.map(({ title, href, isDone }) => (
          <Group key={title} gap={8} wrap="nowrap">
            {isDone ? (
              <CircleCheck size={18} color="var(--tone-good)" role="img" aria-label="Done" />
            ) : (
              <Circle size={18} color="var(--mantine-color-dimmed)" />
            )}
            <Text size="sm">
              <TextLink href={href}>{title}</TextLink>
            </Text>
          </Group>
        ))}
      </SimpleGrid>
    </Section>
  );
}
