// Explains a restriction of the account, and how it ends.

import { Button } from "@mantine/core";
import { type Schemas, errorText, useGet, useTenant } from "../../api";
import { formatAmount, formatDate, formatDateTime, plural } from "../../kit";
import { Notice } from "../Notice";
import type { Invoice, Settings } from "./payment";

type Standing = Schemas["StandingView"];

const RESTRICTIONS = {
  restricted: { title: "Outbound calls are restricted", effect: "Outbound calls and orders are refused." },
  suspended: { title: "The service is suspended", effect: "All calls and orders are refused." },
  terminated: { title: "The service is terminated", effect: "Its numbers, plans and add-ons have ended." },
};

export const sumOpen = (invoices: Invoice[]) => invoices.reduce((sum, { open }) => sum + Number(open), 0);

function Restriction({ standing: { standing, hold, dunning } }: { standing: Standing }) {
  if (standing === "active") return null;
  const { title, effect } = RESTRICTIONS[standing];
  const remedy =
    !hold && dunning && dunning !== "remind"
      ? "Paying the overdue invoices restores the service at once."
      : `${hold?.reason ? `Reason: ${errorText(hold.reason)} ` : ""}Contact your provider.`;
  return (
    <Notice tone="bad" title={title}>
      {effect} Emergency calls still work. {remedy}
    </Notice>
  );
}

function Probation({ probation: { until, daily_spend, currency, numbers } }: { probation: Schemas["ProbationView"] }) {
  return (
    <Notice tone="info" title="New accounts have limits">
      Until {until ? formatDate(until) : "your provider lifts the limits"}, you can call only within your country, for
      up to {formatAmount(daily_spend, currency)} a day, and can have {plural(numbers, "phone number")}.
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
  const title = overdue.length > 1 ? `${overdue.length} invoices are overdue` : `Invoice ${first.number} is overdue`;
  const pay = (
    <Button size="xs" onClick={onPay}>
      Pay {sum}
    </Button>
  );
  return (
    <Notice tone="warning" title={title} actions={settings?.available && pay}>
      {sum} is unpaid. {!settings?.available && "Transfer it to your provider, and quote the invoice number."}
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
        <Notice tone="bad" title="The account is frozen">
          You can only read and pay. {standing.freeze?.reason && `Reason: ${errorText(standing.freeze.reason)} `}
          Contact your provider.
        </Notice>
      )}
      <Overdue {...props} />
      {paused && (
        <Notice tone="warning" title="Automatic payments are paused">
          A payment failed or was disputed. {paused_until && `The next attempt is on ${formatDateTime(paused_until)}. `}
          To resume now, add a card or save the settings under Payment methods.
        </Notice>
      )}
      {standing?.probation && <Probation probation={standing.probation} />}
    </>
  );
}
