// The order summary. The server computes all sums, so the amount here is the one that the gateway charges.

import { Card, Divider, Group, Stack, Text, Title } from "@mantine/core";
import type { ReactNode } from "react";
import type { Schemas } from "../api";
import { ErrorAlert, formatAmount, formatPhone, plural } from "../kit";
import classes from "./signup.module.css";
import { type Offer, useAnswer } from "./visitor";

type Quote = Schemas["SignupQuoteView"];

export interface Choice {
  plan?: string;
  number?: string;
}

export const useQuote = ({ plan, number }: Choice) => useAnswer<Quote>("/v1/signup/quote", { query: { plan, number } });

const Line = ({ label, strong, children }: { label: string; strong?: boolean; children: ReactNode }) => (
  <Group justify="space-between" wrap="nowrap" align="baseline">
    <Text size={strong ? "md" : "sm"} fw={strong ? 650 : undefined} c={strong ? undefined : "dimmed"}>
      {label}
    </Text>
    <Text size={strong ? "lg" : "sm"} fw={strong ? 650 : 500} ta="right">
      {children}
    </Text>
  </Group>
);

function Amounts({ offer, quote }: { offer: Offer; quote: Quote }) {
  const money = (amount: string) => formatAmount(amount, offer.currency);
  const isPaidNow = Number(quote.total) > 0;
  const parts: [string, string][] = [
    [isPaidNow ? "First month" : "Monthly fees", quote.monthly],
    ["Set-up fee", quote.setup],
    ["Calling credit", quote.credit],
    [`Tax (${offer.added_tax_percent}%)`, quote.tax],
  ];
  const lines = parts.filter(([, amount]) => Number(amount) > 0);
  return (
    <>
      {lines.length > 0 && <Divider />}
      {lines.map(([label, amount]) => (
        <Line key={label} label={label}>
          {money(amount)}
        </Line>
      ))}
      <Divider />
      <Line label="Due today" strong>
        {money(quote.total)}
      </Line>
      {Number(quote.monthly) > 0 && (
        <Text size="xs" c="dimmed">
          You then pay {money(quote.monthly)} a month{offer.added_tax_percent && " plus tax"}, and your calls. A part of
          a month is charged pro rata.
        </Text>
      )}
    </>
  );
}

function probation({ probation_days: days, probation_daily_spend: spend, currency }: Offer) {
  const period = days > 0 ? `For the first ${plural(days, "day")}` : "Until we have reviewed your account";
  return `${period}, you can make domestic calls only, for up to ${formatAmount(spend, currency)} a day.`;
}

export function Summary({ offer, plan, number }: Choice & { offer: Offer }) {
  const quote = useQuote({ plan, number });
  return (
    <Card component="section" aria-label="Your order" className={classes.summary}>
      <Stack gap="xs">
        <Title order={2} mb={4}>
          Your order
        </Title>
        {offer.plans.length > 0 && (
          <Line label="Plan">{offer.plans.find(({ name }) => name === plan)?.title ?? "Not chosen"}</Line>
        )}
        <Line label="Number">{number ? formatPhone(number) : "Not chosen"}</Line>
        {quote.data && <Amounts offer={offer} quote={quote.data} />}
        <ErrorAlert error={quote.error} retry={quote.refetch} />
        <Text size="xs" c="dimmed">
          {probation(offer)}
        </Text>
      </Stack>
    </Card>
  );
}
