// The labels of the states of orders, port orders, payments and invoices.

import type { Schemas } from "../api";
import { t } from "../i18n";
import { StatusBadge, type Tone, formatPhone } from "../kit";

type States<State extends string> = Record<State, [label: string, tone: Tone]>;

export const ORDER_STATES: States<Schemas["OrderState"]> = {
  pending: [t("Pending"), "info"],
  completed: [t("Completed"), "good"],
  failed: [t("Failed"), "bad"],
  cancelled: [t("Cancelled"), "neutral"],
};

export const SHIPMENT_STATES: States<Schemas["ShipmentState"]> = {
  waiting: [t("Pending"), "info"],
  to_ship: [t("To ship"), "warning"],
  shipped: [t("Shipped"), "good"],
  cancelled: [t("Cancelled"), "neutral"],
};

export const PORT_STATES: States<Schemas["PortState"]> = {
  draft: [t("Draft"), "neutral"],
  action_required: [t("Action required"), "warning"],
  submitted: [t("Submitted"), "info"],
  scheduled: [t("Scheduled"), "info"],
  completed: [t("Completed"), "good"],
  rejected: [t("Rejected"), "bad"],
  cancelled: [t("Cancelled"), "neutral"],
};

export const PAYMENT_STATES: States<Schemas["PaymentState"]> = {
  pending: [t("Pending"), "info"],
  succeeded: [t("Succeeded"), "good"],
  failed: [t("Failed"), "bad"],
  cancelled: [t("Cancelled"), "neutral"],
};

export const INVOICE_STATES: States<Schemas["InvoiceStatus"]> = {
  open: [t("Open|unpaid"), "info"],
  overdue: [t("Overdue"), "bad"],
  paid: [t("Paid"), "good"],
  credited: [t("Credited"), "neutral"],
  written_off: [t("Written off"), "neutral"],
  issued: [t("Issued"), "neutral"],
};

export function StateBadge<State extends string>({ of, state }: { of: States<State>; state: State }) {
  const [label, tone] = of[state];
  return <StatusBadge tone={tone}>{label}</StatusBadge>;
}

/** A direct debit that comes back after its booking keeps the state `succeeded`. */
export function PaymentBadge({ payment: { state, debit } }: { payment: Schemas["PaymentView"] }) {
  if (debit?.returned) return <StatusBadge tone="bad">{t("Returned|debit")}</StatusBadge>;
  return <StateBadge of={PAYMENT_STATES} state={state} />;
}

/** A completed order with desk phones shows the state of its parcel. */
export function OrderBadge({ order: { state, shipment } }: { order: Schemas["OrderView"] }) {
  return state === "completed" && shipment ? (
    <StateBadge of={SHIPMENT_STATES} state={shipment.state} />
  ) : (
    <StateBadge of={ORDER_STATES} state={state} />
  );
}

export const summaryOf = ({ items }: Schemas["OrderView"]): string =>
  items.map(({ number, title }) => (number ? formatPhone(number) : title)).join(", ");

export const stateOptions = (states: States<string>) =>
  Object.entries(states).map(([value, [label]]) => ({ value, label }));
