// The importer's questions as sentences, and their answers as buttons.

import type { Message } from "../../api";
import { language, t } from "../../i18n";
import { answersOf, withoutAdvice } from "../../i18n/server/answers";
import { SHEET_NOTES } from "../../i18n/server/imports";
import { reword } from "../../i18n/server/reword";
import { formatDateTime } from "../../kit";
import { CHOICES, FIELDS, IGNORE, type Pair, type SheetColumn, TEXTS } from "./mapping";

/** A change of the mapping that resolves an error. */
export interface Fix {
  label: string;
  pairs: Pair[];
}

function describe([name, value]: Pair): string | undefined {
  if (name === IGNORE) return t("Skip “{value}”", { value });
  if (name in FIELDS) return t("Read “{value}” as {value2}", { value, value2: FIELDS[name] });
  if (name === "sheet" || name === "file") return t("Read only “{value}”", { value });
  if (name === "country") return t("Put +{value} before each prefix", { value });
  return CHOICES[name]?.values[value];
}

export const isProposal = ({ code }: Message): boolean => code === "proposed_mapping";

export function fixesOf(question: Message): Fix[] {
  return answersOf(question).flatMap((settings) => {
    const pairs = settings.filter((setting): setting is Pair => setting[1] !== null);
    const labels = isProposal(question) ? [t("Use the proposed mapping")] : pairs.map(describe);
    return pairs.length === settings.length && labels.every(Boolean) ? [{ label: labels.join(". "), pairs }] : [];
  });
}

/** A message as a sentence, with the console's labels in place of flags and field names. */
export function inWords(message: Message): string {
  const option = isProposal(message) ? undefined : TEXTS[answersOf(message)[0]?.[0]?.[0] ?? ""];
  const label = (name: string) => (FIELDS[name] ?? TEXTS[name]?.label)?.toLowerCase() ?? name;
  const text = withoutAdvice(message)
    .replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, (time) => formatDateTime(time))
    .replace(/"([^"]*)"|\b[a-z]+_[a-z]+\b/g, (name, cell) => (cell === undefined ? label(name) : `“${cell}”`));
  const advice = option ? ` ${t("See “{label}” under “Reading options”.", { label: option.label })}` : "";
  const worded = language === "en" ? undefined : reword(SHEET_NOTES, message);
  return `${worded ?? `${text.charAt(0).toUpperCase()}${text.slice(1)}.`}${advice}`;
}

/** The ID of the scheduled version that a note announces, if it announces one. */
export const scheduledVersionIn = ({ code, params }: Message): string | undefined =>
  code === "version_scheduled" ? String(params.version) : undefined;

/** The columns that the parameters of the error for an unknown column list. */
export function columnsIn(params: Message["params"] = {}): SheetColumn[] {
  const { headers, first_row = [] } = params as Record<string, string[] | undefined>;
  return (
    headers?.map((header, index) => ({ number: index + 1, header })) ??
    first_row.map((first_value, index) => ({ number: index + 1, header: "", first_value }))
  );
}
