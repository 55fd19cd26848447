// The progress of the guided set-up. It is read from the tenant's settings, wherever they were made.

import { useAll, useGet, useTenant } from "../api";
import { useEmergency } from "../emergency/queries";
import { t } from "../i18n";
import { isDocument } from "../pbx/names";
import { useNumbers } from "../pbx/routing/numbers";

export type Progress = Record<"people" | "hours" | "greeting" | "number" | "emergency", boolean>;

/** Undefined until all settings have loaded. */
export function useProgress(): Progress | undefined {
  const read = { path: { tenant: useTenant() }, live: false };
  const extensions = useGet("/v1/tenants/{tenant}/extensions", { ...read, query: { limit: 2 } }).data?.items;
  const flows = useAll("/v1/tenants/{tenant}/flows", read).data;
  const files = useAll("/v1/tenants/{tenant}/objects", read).data;
  const [numbers, emergency] = [useNumbers().data, useEmergency().data];
  if (!extensions || !flows || !files || !numbers || !emergency) return undefined;
  const main = numbers.find(({ number }) => number === emergency.presented_number);
  return {
    // A sign-up makes the first extension, and routes the first number to it.
    people: extensions.length > 1,
    hours: flows.some(({ steps = {} }) => Object.values(steps).some((step) => step.schedule)),
    greeting: files.some(({ name }) => !isDocument(name)),
    number: Boolean(emergency.main_number || (main?.to && !("extension" in main.to))),
    emergency: Boolean(emergency.default_location || main?.emergency_address?.street),
  };
}

export function progressText(progress: Progress): string {
  const steps = Object.values(progress);
  return t("{done} of {all} steps are done.", { done: steps.filter(Boolean).length, all: steps.length });
}
