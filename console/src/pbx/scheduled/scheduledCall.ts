import type { Schemas } from "../../api";
import { t } from "../../i18n";
import { formatDateTime, formatPhone } from "../../kit/format";
import type { Names } from "../../kit/names";
import type { Calendar } from "../calendar/calendar";
import { toNumber } from "../names";

export type ScheduledCall = Schemas["Appointment"];
export const SCHEDULED_CALL = "/v1/tenants/{tenant}/appointments/{id}";

export const PURPOSES = {
  wake_up: t("Play a wake-up announcement"),
  play: t("Play a recording"),
  number: t("Connect to a number"),
  room: t("Join a conference"),
  queue: t("Join a queue"),
  ring_group: t("Ring a ring group"),
  rota: t("Ring the person on call"),
  flow: t("Start a call flow"),
  fax: t("Send a fax"),
};
type Purpose = keyof typeof PURPOSES;

export interface Values {
  calls?: string;
  /** The browser's local time, as a `datetime-local` input has it. */
  at?: string;
  by?: string;
  isRepeating: boolean;
  repeats: Calendar;
  purpose: Purpose;
  /** Each purpose has its own target, so that changing the purpose loses nothing. */
  targets: Partial<Record<Purpose, string>>;
}

export const splitTarget = ({ to = "wake_up" }: ScheduledCall) =>
  (typeof to === "string" ? [to] : Object.entries(to)[0]) as [Purpose, string?];

/** The server creates these for callers who leave a queue. They can be cancelled, but not changed. */
export const isCallback = ({ id = "" }: ScheduledCall) => id.startsWith("~");

export function purposeLabel(call: ScheduledCall, names: Names): string {
  const [purpose, key = ""] = splitTarget(call);
  if (purpose === "play") return names("prompt", key);
  const target = purpose === "number" ? formatPhone(key) : names(purpose === "fax" ? "prompt" : purpose, key);
  if (isCallback(call)) return t("Callback from queue {target}", { target });
  const nouns = {
    number: t("Connect to"),
    room: t("Conference"),
    queue: t("Queue"),
    ring_group: t("Ring group"),
    rota: t("On-call rota"),
    flow: t("Call flow"),
    fax: t("Fax"),
  };
  return purpose === "wake_up" ? t("Wake-up call") : `${nouns[purpose]} ${target}`;
}

/** The next time of a repeating call. */
export const nextText = ({ next }: ScheduledCall, zone?: string): string =>
  typeof next === "string" ? formatDateTime(next, zone) : t("Not within a year");

function toLocal(time: string): string {
  const date = new Date(time);
  return new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
}

export function toValues(call: ScheduledCall): Values {
  const [purpose, target] = splitTarget(call);
  const hasBegun = call.repeats && Date.parse(call.at ?? "") < Date.now();
  return {
    calls: call.calls,
    at: call.at && !hasBegun ? toLocal(call.at) : undefined,
    isRepeating: Boolean(call.repeats),
    repeats: call.repeats ?? {},
    by: call.by,
    purpose,
    targets: { [purpose]: target },
  };
}

export function fromValues({ calls, at, by, purpose, targets, isRepeating, repeats }: Values): ScheduledCall {
  const target = purpose === "number" ? toNumber(targets.number) : targets[purpose];
  const to = (purpose === "wake_up" ? purpose : { [purpose]: target }) as Schemas["Purpose"];
  return { calls: toNumber(calls), at: at && new Date(at).toISOString(), by, to, ...(isRepeating && { repeats }) };
}
