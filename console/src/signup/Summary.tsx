// The order summary. The server computes all sums, so the amount here is the one that the gateway charges.

import { Card, Divider, Group, Stack, Text, Title } from "@mantine/core";
import type { ReactNode } from "react";
import type { Schemas } from "../api";
import { t } from "../i18n";
import { ErrorAlert, formatAmount, formatPhone } from "../kit";
import { termTexts } from "../shop/terms";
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
    [isPaidNow ? t("First month") : t("Monthly fees"), quote.monthly],
    [t("Set-up fee"), quote.setup],
    [t("Calling credit"), quote.credit],
    [t("Tax ({addedTaxPercent}%)", { addedTaxPercent: offer.added_tax_percent }), quote.tax],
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
      <Line label={t("Due today")} strong>
        {money(quote.total)}
      </Line>
      {Number(quote.monthly) > 0 && (
        <Text size="xs" c="dimmed">
          {offer.added_tax_percent
            ? t("You then pay {amount} a month plus tax, and your calls.", { amount: money(quote.monthly) })
            : t("You then pay {amount} a month, and your calls.", { amount: money(quote.monthly) })}{" "}
          {t("A part of a month is charged pro rata.")}
        </Text>
      )}
    </>
  );
}

function probation({ probation_days: days, probation_daily_spend: spend, currency }: Offer) {
  const period =
    days > 0
      ? t("For the first {count, plural, one {# day} other {# days}}", { count: days })
      : t("Until we have reviewed your account");
  return t("{period}, you can make domestic calls only, for up to {amount} a day.", {
    period,
    amount: formatAmount(spend, currency),
  });
}

export function Summary({ offer, plan, number }: Choice & { offer: Offer }) {
  const quote = useQuote({ plan, number });
  const chosen = offer.plans.find(({ name }) => name === plan);
  const terms = chosen ? termTexts(chosen) : [];
  return (
    <Card component="section" aria-label={t("Your order")} className={classes.summary}>
      <Stack gap="xs">
        <Title order={2} mb={4}>
          {t("Your order")}
        </Title>
        {offer.plans.length > 0 && <Line label={t("Plan")}>{chosen?.title ?? t("Not chosen")}</Line>}
        {terms.length > 0 && (
          <Text size="xs" c="dimmed">
            {terms.join(" · ")}
          </Text>
        )}
        <Line label={t("Number")}>{number ? formatPhone(number) : t("Not chosen")}</Line>
        {quote.data && <Amounts offer={offer} quote={quote.data} />}
        <ErrorAlert error={quote.error} retry={quote.refetch} />
        <Text size="xs" c="dimmed">
          {probation(offer)}
        </Text>
      </Stack>
    </Card>
  );
}
