import { language } from "../../i18n";

const UNITS: Record<string, string> = { ms: "millisecond", s: "second", m: "minute", h: "hour", d: "day" };

/** Turns the API's `20s` into "20 seconds". */
export function describeDuration(duration: string): string {
  const [, count, unit = ""] = /^(\d+)(ms|s|m|h|d)$/.exec(duration) ?? [];
  const name = UNITS[unit];
  return name ? Number(count).toLocaleString(language, { style: "unit", unit: name, unitDisplay: "long" }) : duration;
}
