// Words the server's refusals, warnings and import notes. Import it on demand: no first page has room for it.

import { language, t, verbatim } from "..";
import { errorText } from "../../api/error";
import { COMMON_TITLES, TITLES } from "../../changes/titles";
import { kindText } from "../../changes/wording";
import { formatMac } from "../../kit/format";
import type { Names } from "../../kit/names";
import { FORMS } from "./forms";
import { IMPORT_NOTES } from "./imports";
import { REFUSALS } from "./refusals";
import { reword } from "./reword";
import { WARNINGS } from "./warnings";

const labelled = (...parts: (string | undefined)[]) => parts.filter(Boolean).join(": ");

/** The title of a field of the API, such as `forward.no_answer`, as far as it has one. */
export function fieldTitle(path = "", kind = ""): string {
  const tables = [TITLES[kind], COMMON_TITLES, ...(kind ? [] : Object.values(TITLES))];
  const titles = path.split(/[.[]/).map((name) => tables.map((table) => table?.[name]).find(Boolean));
  return [...new Set(titles.filter(Boolean))].join(" › ");
}

/** In English, the server's sentence says more than a general form does. */
export function refusalWording(detail: string): string | undefined {
  const [, item, rest = detail] = /^(\S+): (.+)$/s.exec(detail) ?? [];
  const text = reword(REFUSALS, rest) ?? (language === "en" ? undefined : reword(FORMS, rest));
  return text && labelled(item, fieldTitle(/^(?:has an? )?`(\w+)`/.exec(rest)?.[1]), text);
}

const COLUMNS: Record<string, string> = {
  extension: t("Extension"),
  name: t("Name"),
  location: t("Location"),
  model: t("Model"),
  vendor: t("Vendor"),
  DID: t("Direct number"),
  [verbatim("e-mail address")]: t("E-mail address"),
  [verbatim("MAC address")]: t("MAC address"),
};
const LINE = /^line (\d+)(?:, column ([^:]+))?: (.*?)(?: \(also lines? (.+)\))?$/s;
const CELL =
  /^(?:the (extension(?! after)|name|location|model|vendor|DID|\S+ address) )?("[^"]*" )?(?:is refused: )?(.*)$/s;

/** A note or a fault of an import, such as `line 3: the extension "301" is also in an earlier row`. */
export function noteText(note: string): string {
  const [, line, column, fault = note, others] = LINE.exec(note) ?? [];
  const [, noun = "", value, why = fault] = CELL.exec(fault) ?? [];
  const text = language !== "en" && (reword(IMPORT_NOTES, why) ?? refusalWording(why));
  if (!text) return errorText(note);
  const place = line && t("Line {line}|file", { line: others ? `${line}, ${others}` : line });
  const cell = `${COLUMNS[noun] ?? column ?? ""} ${value ?? ""}`.trim();
  return labelled(place, cell, text)
    .replace(/ and (\d+) more/, " (+$1)")
    .replace(/\bline (?=\d)/g, "");
}

/** A warning such as "extension acme/101: forward.busy names 109, which does not exist". */
export function warningText(warning: string, names: Names): string {
  const named = warning
    .replace(/(?<=names )([a-z ]+) (?:\S+\/)?(\S+)(?=, which this)/, (_, noun: string, key: string) =>
      names(noun.replace(" ", "_"), key),
    )
    .replace(/(?<=locations |locations \S+ and )\S+/g, (key) => names("location", key));
  const text = reword(WARNINGS, named);
  if (!text) return errorText(warning);
  const [, noun = "tenant", key] = /^(?!tenant )([a-z ]+) (?:[\w-]+\/)?([^\s:]+)(?::| \S+ names) /.exec(warning) ?? [];
  const kind = noun.replaceAll(" ", "_");
  const item = key && `${kindText(kind)} ${kind === "device" ? formatMac(key) : names(kind, key)}`;
  return errorText(labelled(item, fieldTitle(/(\S+) names \S.*, which/.exec(warning)?.[1], kind), text));
}

/** `fetch` joins a response's warnings with commas, which they contain too. So each is found by how it begins. */
const NEXT_WARNING = /, (?=[a-z ]+ [\w-]+\/\S+ |(?:tenant|device|number|issuer|user) \S+ |for a new account|\d+ more;)/;

export const warningsText = (header: string, names: Names) =>
  header
    .split(NEXT_WARNING)
    .map((warning) => warningText(warning, names))
    .join(" ");
