// The labels of the states of orders, port orders, payments and invoices.

import type { Schemas } from "../api";
import { StatusBadge, type Tone } from "../kit";

type States<State extends string> = Record<State, [label: string, tone: Tone]>;

export const ORDER_STATES: States<Schemas["OrderState"]> = {
  pending: ["Pending", "info"],
  completed: ["Completed", "good"],
  failed: ["Failed", "bad"],
  cancelled: ["Cancelled", "neutral"],
};

export const PORT_STATES: States<Schemas["PortState"]> = {
  draft: ["Draft", "neutral"],
  action_required: ["Action required", "warning"],
  submitted: ["Submitted", "info"],
  scheduled: ["Scheduled", "info"],
  completed: ["Completed", "good"],
  rejected: ["Rejected", "bad"],
  cancelled: ["Cancelled", "neutral"],
};

export const PAYMENT_STATES: States<Schemas["PaymentState"]> = {
  pending: ["Pending", "info"],
  succeeded: ["Succeeded", "good"],
  failed: ["Failed", "bad"],
  cancelled: ["Cancelled", "neutral"],
};

export const INVOICE_STATES: States<Schemas["InvoiceStatus"]> = {
  open: ["Open", "info"],
  overdue: ["Overdue", "bad"],
  paid: ["Paid", "good"],
  credited: ["Credited", "neutral"],
  issued: ["Issued", "neutral"],
};

export function StateBadge<State extends string>({ of, state }: { of: States<State>; state: State }) {
  const [label, tone] = of[state];
  return <StatusBadge tone={tone}>{label}</StatusBadge>;
}

export const stateOptions = (states: States<string>) =>
  Object.entries(states).map(([value, [label]]) => ({ value, label }));
