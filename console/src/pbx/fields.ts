// Helpers for form fields.

import { t } from "../i18n";
import { type Option, durationMs } from "../kit";

export const toOptions = (labels: Record<string, string>): Option[] =>
  Object.entries(labels).map(([value, label]) => ({ value, label }));

const UNITS: Record<string, string> = { s: "second", m: "minute", h: "hour" };
const inWords = (duration: string) =>
  `${parseInt(duration)} ${UNITS[duration.slice(-1)]}${parseInt(duration) === 1 ? "" : "s"}`;

/** Checks a duration in the browser, because the server's error uses the API's notation. */
export function rangeError(duration: string | null | undefined, least: string, most: string): string | false {
  const isOutside = duration && (durationMs(duration) < durationMs(least) || durationMs(duration) > durationMs(most));
  return Boolean(isOutside) && t("Choose from {least} to {most}.", { least: inWords(least), most: inWords(most) });
}

export const pinError = (pin?: string | null) =>
  Boolean(pin) && !/^\d{4,12}$/.test(pin ?? "") && t("Use 4 to 12 digits.");
