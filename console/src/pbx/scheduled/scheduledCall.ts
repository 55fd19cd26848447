import type { Schemas } from "../../api";
import { toNumber } from "../names";

export type ScheduledCall = Schemas["Appointment"];
export const SCHEDULED_CALL = "/v1/tenants/{tenant}/appointments/{id}";

export const PURPOSES = {
  wake_up: "Play a wake-up announcement",
  number: "Connect to a number",
  room: "Join a conference",
  queue: "Join a queue",
  flow: "Start a call flow",
  fax: "Send a fax",
};
type Purpose = keyof typeof PURPOSES;

export interface Values {
  calls?: string;
  /** The browser's local time, as a `datetime-local` input has it. */
  at?: string;
  by?: string;
  purpose: Purpose;
  /** Each purpose has its own target, so that changing the purpose loses nothing. */
  targets: Partial<Record<Purpose, string>>;
}

const splitTarget = ({ to = "wake_up" }: ScheduledCall) =>
  (typeof to === "string" ? [to] : Object.entries(to)[0]) as [Purpose, string?];

/** The server creates these for callers who leave a queue. They can be cancelled, but not changed. */
export const isCallback = ({ id = "" }: ScheduledCall) => id.startsWith("~");

export function purposeLabel(call: ScheduledCall): string {
  const [purpose, target] = splitTarget(call);
  if (isCallback(call)) return `Callback from queue ${target}`;
  const nouns = { number: "Connect to", room: "Conference", queue: "Queue", flow: "Call flow", fax: "Fax" };
  return purpose === "wake_up" ? "Wake-up call" : `${nouns[purpose]} ${target}`;
}

function toLocal(time: string): string {
  const date = new Date(time);
  return new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
}

export function toValues(call: ScheduledCall): Values {
  const [purpose, target] = splitTarget(call);
  return {
    calls: call.calls,
    at: call.at ? toLocal(call.at) : undefined,
    by: call.by,
    purpose,
    targets: { [purpose]: target },
  };
}

export function fromValues({ calls, at, by, purpose, targets }: Values): ScheduledCall {
  const target = purpose === "number" ? toNumber(targets.number) : targets[purpose];
  const to = (purpose === "wake_up" ? purpose : { [purpose]: target }) as Schemas["Purpose"];
  return { calls: toNumber(calls), at: at && new Date(at).toISOString(), by, to };
}
