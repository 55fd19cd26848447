// A rate sheet's mapping: which column holds which field, and the options for reading the file.

import { t } from "../../i18n";

/** A field and its column, or an option and its value. */
export type Pair = [name: string, value: string];

export interface SheetColumn {
  number: number;
  header: string;
  /** The field that the server read the column as: `null` for none, and absent while the file is refused. */
  field?: string | null;
  first_value?: string;
}

export const IGNORE = "ignore";

export const FIELDS: Record<string, string> = {
  prefix: t("Prefix"),
  per_minute: t("Price per minute"),
  increments: t("Billing increments"),
  connect: t("Connection fee"),
  minimum: t("Minimum charge"),
  off_peak: t("Off-peak price"),
  since: t("Effective date"),
  until: t("End date"),
  country_code: t("Country code"),
  area_code: t("Area code"),
  npa: "NPA",
  nxx: "NXX",
  name: t("Destination name"),
  origin: t("Caller origin"),
  jurisdiction: t("US jurisdiction"),
  interstate: t("Interstate price"),
  intrastate: t("Intrastate price"),
  indeterminate: t("Indeterminate price"),
  eea: t("Price from the EEA"),
  barred: t("Blocked (yes or no)"),
  new_rate: t("New price"),
  old_rate: t("Old price"),
  first_s: t("First increment"),
  next_s: t("Subsequent increment"),
  class: t("Number class"),
  currency: t("Currency"),
  status: t("Status"),
  change: t("Change indicator"),
};

/** The options that have a fixed set of values. */
export const CHOICES: Record<string, { label: string; values: Record<string, string> }> = {
  unit: { label: t("Unit of amounts"), values: { whole: t("Amounts are whole units"), cents: t("Amounts are cents") } },
  dates: { label: t("Date order"), values: { dmy: t("Day comes first"), mdy: t("Month comes first") } },
  struck: { label: t("Struck-out rows"), values: { skip: t("Skip struck-out rows"), read: t("Read struck-out rows") } },
  thousands: { label: t("Thousands separators"), values: { ignore: t("Read 336,337 as one prefix") } },
};

/** The options that take any text, each with an example. */
export const TEXTS: Record<string, { label: string; example: string }> = {
  default_increments: { label: t("Default increments"), example: "60/1" },
  default_connect: { label: t("Default connection fee"), example: "0.05" },
  default_minimum: { label: t("Default minimum charge"), example: "0.10" },
  default_since: { label: t("Default effective date"), example: "2030-01-31" },
  country: { label: t("Calling code of national prefixes"), example: "44" },
  callers: { label: t("Callers' prefix"), example: "44" },
  group: { label: t("Group of origins"), example: t("Zone 1: 33 49") },
  sheet: { label: t("Worksheet"), example: t("Prices") },
  file: { label: t("File in the archive"), example: "rates.csv" },
  encoding: { label: t("Text encoding"), example: "windows-1251" },
};

/** Reads a deck's saved mapping. */
export function parsePairs(saved: string[]): Pair[] {
  return saved.map((pair) => [pair.slice(0, pair.indexOf("=")), pair.slice(pair.indexOf("=") + 1)]);
}

/** The value of the import's `map` parameter. Quotes protect the commas in a header. */
export function formatPairs(pairs: Pair[]): string {
  return pairs.map(([name, value]) => `${name}=${JSON.stringify(value)}`).join(",");
}

export function valueOf(pairs: Pair[], name: string): string | undefined {
  return pairs.find((pair) => pair[0] === name)?.[1];
}

/** Sets an option, or removes it if the value is empty. */
export function withOption(pairs: Pair[], name: string, value: string | null): Pair[] {
  const others = pairs.filter((pair) => pair[0] !== name);
  return value ? [...others, [name, value]] : others;
}

const takesColumn = (name: string) => name === IGNORE || name in FIELDS;

/** Whether a pair maps or skips this column. */
export function refersTo([name, value]: Pair, column: SheetColumn): boolean {
  return takesColumn(name) && (value.toLowerCase() === column.header.toLowerCase() || value === `${column.number}`);
}

/** Adds a pair, and removes those that it contradicts. */
export function withPair(pairs: Pair[], [name, value]: Pair): Pair[] {
  if (!takesColumn(name)) return withOption(pairs, name, value);
  const isReplaced = (old: Pair) => (takesColumn(old[0]) && old[1] === value) || (old[0] === name && name !== IGNORE);
  return [...pairs.filter((old) => !isReplaced(old)), [name, value]];
}

/** Gives a column a field, or leaves the choice to the server. A unique header survives a change of column order. */
export function withColumn(pairs: Pair[], all: SheetColumn[], column: SheetColumn, field: string | null): Pair[] {
  const others = pairs.filter((pair) => !refersTo(pair, column));
  const isUnique = column.header !== "" && all.filter(({ header }) => header === column.header).length === 1;
  return field ? withPair(others, [field, isUnique ? column.header : `${column.number}`]) : others;
}
