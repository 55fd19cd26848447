// Words the server's refusals, warnings and import notes. Import it on demand: no first page has room for it.

import { language, t } from "..";
import { errorText, settingIn } from "../../api/error";
import type { Message } from "../../api/types";
import { COMMON_TITLES, TITLES } from "../../changes/titles";
import { kindText } from "../../changes/wording";
import { formatMac } from "../../kit/format";
import type { Names } from "../../kit/names";
import { answersOf, withoutAdvice } from "./answers";
import { FORMS } from "./forms";
import { IMPORT_NOTES } from "./imports";
import { REFUSALS } from "./refusals";
import { namingBy, quoted, reword, valueText } from "./reword";
import { WARNINGS } from "./warnings";

const labelled = (...parts: (string | undefined)[]) => parts.filter(Boolean).join(": ");

/** The title of a field of the API, such as `forward.no_answer`, as far as it has one. */
export function fieldTitle(path = "", kind = ""): string {
  const tables = [TITLES[kind], COMMON_TITLES, ...(kind ? [] : Object.values(TITLES))];
  const titles = path.split(/[.[]/).map((name) => tables.map((table) => table?.[name]).find(Boolean));
  return [...new Set(titles.filter(Boolean))].join(" › ");
}

/** In English, the server's sentence says more than a general form does. */
export function refusalWording(message: Message): string | undefined {
  const text = reword(REFUSALS, message) ?? (language === "en" ? undefined : reword(FORMS, message));
  return text && labelled(valueText(message.params.item), fieldTitle(settingIn(message)), text);
}

const COLUMNS: Record<string, string> = {
  extension: t("Extension"),
  name: t("Name"),
  location: t("Location"),
  model: t("Model"),
  vendor: t("Vendor"),
  did: t("Direct number"),
  email: t("E-mail address"),
  mac: t("MAC address"),
};

/** The English text. Its advice names command-line flags, so the page's section for `fields` or options stands in. */
function englishNote(note: Message, fields: object): string {
  const names = answersOf(note).flatMap((settings) => settings.map(([name]) => name));
  const section = names.some((name) => name in fields) ? t("Column names") : t("Reading options");
  return errorText(withoutAdvice(note)) + (names.length > 0 ? ` ${t("See “{section}”.", { section })}` : "");
}

/** A note or a fault of an import, after its line and its cell. `fields` are those whose columns the page can name. */
export function noteText(note: Message, fields: object = {}): string {
  const isWorded = language !== "en" || note.code === "needs_default";
  const text = isWorded && (reword(IMPORT_NOTES, note) ?? reword(WARNINGS, note) ?? refusalWording(note));
  if (!text) return englishNote(note, fields);
  const { line, other_lines, column, setting, cell } = note.params;
  const place = line ? t("Line {line}|file", { line: valueText([line, other_lines].filter(Boolean)) }) : undefined;
  return labelled(place, `${COLUMNS[String(setting)] ?? valueText(column)} ${cell ? quoted(cell) : ""}`.trim(), text);
}

/** A warning, after the resource and the setting that it is about. */
export function warningText(warning: Message, names: Names): string {
  const text = reword(WARNINGS, warning, namingBy(names)) ?? reword(FORMS, warning);
  if (!text) return errorText(warning.text);
  const { noun = "tenant", key, setting = "" } = warning.params as Record<string, string | undefined>;
  const kind = noun.replaceAll(" ", "_");
  const item = key && `${kindText(kind)} ${kind === "device" ? formatMac(key) : names(kind, key)}`;
  return errorText(labelled(item, fieldTitle(setting, kind), text));
}
