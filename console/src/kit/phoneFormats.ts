// Groups phone numbers by libphonenumber's rules. The build keeps only those rules, and none of its code.

import type { MetadataJson } from "libphonenumber-js";

/** The first digits that select a format, the pattern of the whole national number, and how to join its groups. */
type Format = [leading: string, pattern: string, template?: string];
/** The formats of each country calling code. */
export type PhoneFormats = Record<string, Format[]>;

/** A format in libphonenumber-js's metadata, where 0 stands for a missing value. */
type Rule = [pattern: string, national: string, leading?: string[] | 0, unknown?, unknown?, international?: string | 0];

const RULES_INDEX = 4;

function formatOf([pattern, national, leading, , , international]: Rule): Format {
  const template = (international || national).replace(/[^$\d]+/g, " ").trim();
  const start = (leading && leading.at(-1)) || "";
  return /^\$1( \$\d)*$/.test(template) ? [start, pattern] : [start, pattern, template];
}

export function buildPhoneFormats({ country_calling_codes: codes, countries, nonGeographic }: MetadataJson) {
  // Countries that share a calling code use the formats of the first.
  const plans = Object.entries(codes).map(([code, [main]]) => [code, main && countries[main]] as const);
  const all = [...plans, ...Object.entries(nonGeographic)] as [string, unknown[]][];
  return Object.fromEntries(all.map(([code, plan]) => [code, ((plan[RULES_INDEX] || []) as Rule[]).map(formatOf)]));
}

/** "+442079460100" as "+44 20 7946 0100". A text that is no E.164 number stays as it is. */
export function groupPhone(number: string, formats: PhoneFormats): string {
  if (!/^\+\d+$/.test(number)) return number;
  const code = [2, 3, 4].map((end) => number.slice(1, end)).find((start) => start in formats) ?? "";
  const national = number.slice(1 + code.length);
  for (const [leading, pattern, template] of formats[code] ?? []) {
    const whole = new RegExp(`^(?=${leading})${pattern}$`);
    const groups = whole.exec(national)?.slice(1);
    if (groups) return `+${code} ${template ? national.replace(whole, template) : groups.join(" ")}`;
  }
  return code && national ? `+${code} ${national}` : number;
}
