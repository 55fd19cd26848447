// The importer's messages advise command-line flags. This module turns that advice into buttons.

import { t } from "../../i18n";
import { formatDateTime } from "../../kit";
import { CHOICES, FIELDS, IGNORE, type Pair, type SheetColumn, TEXTS } from "./mapping";

/** A change of the mapping that resolves an error. */
export interface Fix {
  label: string;
  pairs: Pair[];
}

const FLAG = /--map ([a-z_]+)=("(?:[^"\\]|\\.)*"|[a-z]+\b)/g;
/** Flags that follow each other directly belong to one fix. */
const FLAGS = new RegExp(`${FLAG.source}(?: ${FLAG.source})*`, "g");
const ADVICE = / \([^()]*--map[^()]*\)|; [^;]*--map.*?(?=; found: |; the file has | \(also lines? |$)/g;

function unquote(value: string): string {
  return value.startsWith('"')
    ? value.slice(1, -1).replace(/\\(.)/g, (_, next) => (next === "n" ? "\n" : next))
    : value;
}

function describe([name, value]: Pair): string | undefined {
  if (name === IGNORE) return t("Skip “{value}”", { value });
  if (name in FIELDS) return t("Read “{value}” as {value2}", { value, value2: FIELDS[name] });
  if (name === "sheet" || name === "file") return t("Read only “{value}”", { value });
  return CHOICES[name]?.values[value];
}

export function fixesOf(message: string): Fix[] {
  return [...message.matchAll(FLAGS)].flatMap(([flags]) => {
    const pairs = [...flags.matchAll(FLAG)].map(([, name = "", value = ""]): Pair => [name, unquote(value)]);
    const labels = pairs.map(describe);
    return labels.every(Boolean) ? [{ label: labels.join(". "), pairs }] : [];
  });
}

/** A message as a sentence, with the console's labels in place of flags and field names. */
export function inWords(message: string): string {
  const option = TEXTS[/--map ([a-z_]+)=/.exec(message)?.[1] ?? ""];
  const label = (name: string) => (FIELDS[name] ?? TEXTS[name]?.label)?.toLowerCase() ?? name;
  const text = message
    .replace(/^body:? /, "")
    .replace(ADVICE, "")
    .replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, (time) => formatDateTime(time))
    .replace(/"([^"]*)"|\b[a-z]+_[a-z]+\b/g, (name, cell) => (cell === undefined ? label(name) : `“${cell}”`));
  const advice = option ? ` ${t("See “{label}” under “Reading options”.", { label: option.label })}` : "";
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}.${advice}`;
}

/** The ID of the scheduled version that a note announces, if it announces one. */
export const scheduledVersionIn = (note: string) => /^version (\d+) of an earlier import/.exec(note)?.[1];

/** The columns that the error for an unknown column lists. */
export function columnsIn(message: string): SheetColumn[] {
  const [, kind, list] = /^no column is named .*?(found|its first row is): (.*)$/s.exec(message) ?? [];
  return (list?.split(", ") ?? []).map((text, index) =>
    kind === "found" ? { number: index + 1, header: text } : { number: index + 1, header: "", first_value: text },
  );
}
