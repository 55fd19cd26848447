// Explains a restriction of the account, and how it ends.

import { Button } from "@mantine/core";
import { type Schemas, errorText, useGet, useTenant } from "../../api";
import { t } from "../../i18n";
import { formatAmount, formatDate, formatDateTime } from "../../kit";
import { May } from "../../kit/rights";
import { Notice } from "../Notice";
import type { Invoice, Settings } from "./payment";

type Standing = Schemas["StandingView"];

const RESTRICTIONS = {
  restricted: { title: t("Outbound calls are restricted"), effect: t("Outbound calls and orders are refused.") },
  suspended: { title: t("The service is suspended"), effect: t("All calls and orders are refused.") },
  terminated: { title: t("The service is terminated"), effect: t("Its numbers, plans and add-ons have ended.") },
};

export const sumOpen = (invoices: Invoice[]) => invoices.reduce((sum, { open }) => sum + Number(open), 0);

function Restriction({ standing: { standing, hold, dunning } }: { standing: Standing }) {
  if (standing === "active") return null;
  const { title, effect } = RESTRICTIONS[standing];
  const remedy =
    !hold && dunning && dunning !== "remind"
      ? t("Paying the overdue invoices restores the service at once.")
      : hold?.reason
        ? t("Reason: {error} Contact your provider.", { error: errorText(hold.reason) })
        : t("Contact your provider.");
  return (
    <Notice tone="bad" title={title}>
      {t("{effect} Emergency calls still work. {remedy}", { effect, remedy })}
    </Notice>
  );
}

function Probation({ probation: { until, daily_spend, currency, numbers } }: { probation: Schemas["ProbationView"] }) {
  return (
    <Notice tone="info" title={t("New accounts have limits")}>
      {t(
        "Until {date}, you can call only within your country, for up to {amount} a day, and can have " +
          "{count, plural, one {# phone number} other {# phone numbers}}.",
        {
          date: until ? formatDate(until) : t("your provider lifts the limits"),
          amount: formatAmount(daily_spend, currency),
          count: numbers,
        },
      )}
    </Notice>
  );
}

interface Props {
  overdue: Invoice[];
  settings?: Settings;
  onPay: () => void;
}

function Overdue({ overdue, settings, onPay }: Props) {
  const [first] = overdue;
  if (!first) return null;
  const sum = formatAmount(sumOpen(overdue), first.currency);
  const title =
    overdue.length > 1
      ? t("{count} invoices are overdue", { count: overdue.length })
      : t("Invoice {number} is overdue", { number: first.number });
  const pay = (
    <May to="POST /v1/tenants/{tenant}/payments">
      <Button size="xs" onClick={onPay}>
        {t("Pay {sum}", { sum })}
      </Button>
    </May>
  );
  return (
    <Notice tone="warning" title={title} actions={settings?.available && pay}>
      {t("{sum} is unpaid.", { sum })}{" "}
      {!settings?.available && t("Transfer it to your provider, and quote the invoice number.")}
    </Notice>
  );
}

export function Banners(props: Props) {
  const standing = useGet("/v1/tenants/{tenant}/standing", { path: { tenant: useTenant() } }).data;
  const { paused, paused_until } = props.settings ?? {};
  return (
    <>
      {standing && <Restriction standing={standing} />}
      {standing?.frozen && (
        <Notice tone="bad" title={t("The account is frozen")}>
          {t("You can only read and pay.")}{" "}
          {standing.freeze?.reason && `${t("Reason: {error}", { error: errorText(standing.freeze.reason) })} `}
          {t("Contact your provider.")}
        </Notice>
      )}
      <Overdue {...props} />
      {paused && (
        <Notice tone="warning" title={t("Automatic payments are paused")}>
          {t("A payment failed or was disputed.")}{" "}
          {paused_until && `${t("The next attempt is on {time}.", { time: formatDateTime(paused_until) })} `}
          {t("To resume now, add a card or save the settings under Payment methods.")}
        </Notice>
      )}
      {standing?.probation && <Probation probation={standing.probation} />}
    </>
  );
}
