import { type Schemas, api } from "../../api";
import { normalizeNumber } from "../../phone/state";

export type CallHandling = Schemas["Reach"];
export const CALL_HANDLING = "/v1/tenants/{tenant}/reach/{extension}";

export interface ExtensionRef {
  tenant: string;
  extension: string;
}

/** The form's values. Speed dials are rows, because a key can be empty or repeated while the user types. */
export type Values = Omit<CallHandling, "speed_dials"> & { speed_dials: { key?: string; number?: string }[] };

export const toValues = (saved: CallHandling): Values => ({
  ...saved,
  speed_dials: Object.entries(saved.speed_dials ?? {}).map(([key, number]) => ({ key, number })),
});

function normalizeForward(forward: Schemas["Forward"]): Schemas["Forward"] {
  const targets = Object.entries(forward).map(([when, target]) => [when, target && normalizeNumber(target)]);
  return { ...Object.fromEntries(targets), after: forward.after };
}

/** Names each field, because a patch keeps omitted ones. Without hours, it is the empty value that removes them. */
export function quietHoursBody(quiet: CallHandling["quiet_hours"]): Schemas["QuietHours"] {
  const { hours, except_internal = false, except = [] } = quiet?.hours?.open?.length ? quiet : {};
  const { open = [], holidays = [], holiday_lists = [] } = hours ?? {};
  return { hours: { open, holidays, holiday_lists }, except_internal, except };
}

export function fromValues({ speed_dials, forward = {}, refuses, calendar, ...rest }: Values): CallHandling {
  const auth = calendar?.url && calendar.auth?.username ? calendar.auth : undefined;
  const hasCalendar = calendar?.url || calendar?.mailbox;
  return {
    ...rest,
    forward: normalizeForward(forward),
    forward_except: rest.forward_except?.map(normalizeNumber),
    quiet_hours: quietHoursBody(rest.quiet_hours),
    refuses: refuses?.map(normalizeNumber),
    // These two would be kept if they were omitted.
    forward_internal: normalizeForward(rest.forward_internal ?? {}),
    mobile: normalizeNumber(rest.mobile ?? ""),
    speed_dials: Object.fromEntries(speed_dials.map(({ key, number = "" }) => [key, normalizeNumber(number)])),
    calendar: hasCalendar ? { ...calendar, auth, except: calendar.except?.map(normalizeNumber) } : undefined,
  };
}

/** The settings that differ. */
export function changesOf(before: CallHandling, after: CallHandling): CallHandling {
  const fields = Object.keys({ ...before, ...after }) as (keyof CallHandling)[];
  const changed = fields.filter((field) => JSON.stringify(before[field]) !== JSON.stringify(after[field]));
  return Object.fromEntries(changed.map((field) => [field, after[field]]));
}

/** Saves only `changes`, because the other settings may have been changed at a phone since the page read them. */
export async function saveChanges(path: ExtensionRef, changes: CallHandling): Promise<CallHandling> {
  const current = await api.get(CALL_HANDLING, { path, query: { consistent: true } });
  const body = { ...current, ...changes };
  // The API refuses `ring_mobile` without a number. If it is omitted, it goes with the number.
  if (!body.mobile) delete body.ring_mobile;
  return api.put(CALL_HANDLING, { path, body });
}
