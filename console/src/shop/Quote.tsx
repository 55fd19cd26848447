// The server's quote of a change that alters a tenant's fees. The console computes none of its amounts.

import { Button, Divider, Text } from "@mantine/core";
import type { ReactNode } from "react";
import { ApiError, type Schemas, useGet, useMay, usePreview, useTenant } from "../api";
import { t } from "../i18n";
import { DescriptionList, Section, formatAmount } from "../kit";
import { useReportedError } from "../kit/failures";
import { PAYMENT_SETTINGS } from "./billing/payment";
import { isPositive } from "./money";
import { Notice } from "./Notice";

type Figures = Schemas["QuoteView"];

const QUOTE = "/v1/tenants/{tenant}/quote";

interface Props {
  change: Schemas["QuoteBody"];
  /** Puts the quote into a section of its own. */
  title?: string;
  /** Starts a top-up of at least this amount. Extensions need no credit, so their forms have none. */
  onTopUp?: (missing: number) => void;
}

function MissingCredit({ quote, onTopUp }: { quote: Figures } & Pick<Props, "onTopUp">): ReactNode {
  const settings = useGet(PAYMENT_SETTINGS, { path: { tenant: useTenant() } }).data;
  const amount = formatAmount(quote.credit_missing, quote.currency);
  const pay = settings?.available && onTopUp && (
    <Button size="xs" onClick={() => onTopUp(Number(quote.credit_missing))}>
      {settings.cards.length > 0 ? t("Pay with the saved card") : t("Top up")}
    </Button>
  );
  return (
    <Notice tone="warning" title={t("Your credit does not cover this order")} actions={pay}>
      {t("The credit must cover the one-time fees, and a whole month of this month's orders.")}{" "}
      {settings?.available === false
        ? t("Ask your provider to add at least {amount}, and then place the order.", { amount })
        : t("Add at least {amount}, and then place the order.", { amount })}
    </Notice>
  );
}

function Amounts({ quote }: { quote: Figures }): ReactNode {
  const { monthly_before: before, monthly_after: after, one_time, credit_needed, credit_available } = quote;
  const amount = (value: string) => formatAmount(value, quote.currency);
  const [isChanged, needsCredit] = [before !== after, isPositive(credit_needed)];
  return (
    <div role="group" aria-label={t("Price")}>
      <DescriptionList
        items={[
          isChanged && { label: t("Monthly total now"), value: amount(before) },
          isChanged && { label: t("New monthly total"), value: <b>{amount(after)}</b> },
          !isChanged &&
            isPositive(after) && {
              label: t("Monthly total"),
              value: t("{amount}, as before", { amount: amount(after) }),
            },
          isPositive(one_time) && { label: t("One-time fees"), value: <b>{amount(one_time)}</b> },
          needsCredit && { label: t("Credit needed"), value: amount(credit_needed) },
          needsCredit && { label: t("Your credit"), value: amount(credit_available) },
        ]}
      />
      <Text size="xs" c="dimmed">
        {t("The amounts include any tax.")}{" "}
        {Number(after) > Number(before) && t("The monthly fee is on each month's invoice, pro rata for this month.")}
      </Text>
    </div>
  );
}

/** Shows nothing to a tenant without fees, nor for a change that the server refuses: the action then says why. */
export function Quote({ change, title, onTopUp }: Props): ReactNode {
  const [tenant, may] = [useTenant(), useMay()];
  const { data: quote, error } = usePreview(QUOTE, { path: { tenant }, body: change, enabled: may(`POST ${QUOTE}`) });
  useReportedError(error);
  if (error) {
    const isRefused = error instanceof ApiError && error.status >= 400 && error.status < 500;
    return !isRefused && <Text size="sm">{t("The price could not be loaded. You can still continue.")}</Text>;
  }
  if (!quote || ![quote.monthly_before, quote.monthly_after, quote.one_time].some(isPositive)) return null;
  const content = (
    <>
      {!title && <Divider label={t("Price")} labelPosition="left" />}
      <Amounts quote={quote} />
      {isPositive(quote.credit_missing) && <MissingCredit quote={quote} onTopUp={onTopUp} />}
    </>
  );
  return title ? <Section title={title}>{content}</Section> : content;
}
