// A rate sheet's mapping: which column holds which field, and the options for reading the file.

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
  prefix: "Prefix",
  per_minute: "Price per minute",
  increments: "Billing increments",
  connect: "Connection fee",
  minimum: "Minimum charge",
  off_peak: "Off-peak price",
  since: "Effective date",
  until: "End date",
  country_code: "Country code",
  area_code: "Area code",
  npa: "NPA",
  nxx: "NXX",
  name: "Destination name",
  origin: "Caller origin",
  jurisdiction: "US jurisdiction",
  interstate: "Interstate price",
  intrastate: "Intrastate price",
  indeterminate: "Indeterminate price",
  eea: "Price from the EEA",
  barred: "Blocked (yes or no)",
  new_rate: "New price",
  old_rate: "Old price",
  first_s: "First increment",
  next_s: "Subsequent increment",
  class: "Number class",
  currency: "Currency",
  status: "Status",
  change: "Change indicator",
};

/** The options that have a fixed set of values. */
export const CHOICES: Record<string, { label: string; values: Record<string, string> }> = {
  unit: { label: "Unit of amounts", values: { whole: "Amounts are whole units", cents: "Amounts are cents" } },
  dates: { label: "Date order", values: { dmy: "Day comes first", mdy: "Month comes first" } },
  struck: { label: "Struck-out rows", values: { skip: "Skip struck-out rows", read: "Read struck-out rows" } },
  thousands: { label: "Thousands separators", values: { ignore: "Read 336,337 as one prefix" } },
};

/** The options that take any text, each with an example. */
export const TEXTS: Record<string, { label: string; example: string }> = {
  default_increments: { label: "Default increments", example: "60/1" },
  default_connect: { label: "Default connection fee", example: "0.05" },
  default_minimum: { label: "Default minimum charge", example: "0.10" },
  default_since: { label: "Default effective date", example: "2030-01-31" },
  callers: { label: "Callers' prefix", example: "44" },
  group: { label: "Group of origins", example: "Zone 1: 33 49" },
  sheet: { label: "Worksheet", example: "Prices" },
  file: { label: "File in the archive", example: "rates.csv" },
  encoding: { label: "Text encoding", example: "windows-1251" },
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
