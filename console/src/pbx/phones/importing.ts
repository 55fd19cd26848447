// Sends a list of phones to the API, with a column mapping.

import { ApiError, type Schemas, api } from "../../api";
import { detailText } from "../../api/error";
import { t, verbatim } from "../../i18n";
import { modelKey } from "./models";

export type Report = Schemas["DeviceImportView"];

export const FIELDS = { mac: t("MAC address"), vendor: t("Vendor"), model: t("Model"), extension: t("Extension") };
export const IGNORE = "ignore";
const SHOWN_FAULTS = 5;

export interface ImportOptions {
  file?: File;
  vendor?: string;
  model?: string;
  /** The chosen field, or `IGNORE`, by column number or header. */
  columns?: Record<string, string>;
  /** The header or number of each field's column, typed when the file could not be read. */
  typed?: Record<string, string | undefined>;
  /** The table reader's options: `sheet`, `file`, `encoding`, `struck`, and the lists `ignore` and `skip`. */
  reader?: Record<string, string | undefined>;
}

export function mapping({ columns = {}, typed, reader }: ImportOptions): string {
  const chosen = Object.entries(columns).map(([column, field]) => [field, column]);
  const written = Object.entries({ ...typed, ...reader }).flatMap(([name, value = ""]) => {
    if (name === IGNORE || name === "skip") return value.split(",").flatMap((one) => (one.trim() ? [[name, one]] : []));
    return value && !Object.values(columns).includes(name) ? [[name, value]] : [];
  });
  return [...chosen, ...written].map((pair) => pair.join("=")).join(",");
}

/** The API's advice names command-line flags, for which this page has fields. */
export const withoutFlags = (text: string, fields: object = FIELDS) =>
  text
    .replace(/--map (\w+)=("[^"]*"|[^\s,;]+)/g, (_, name: string) =>
      name in fields ? t("“Column names”") : t("“Reading options”"),
    )
    .replace(/(“[^”]+”)(,? (or |and )?\1)+/g, "$1")
    .replace(
      /(vendor|model) is not 1 to 63 of a-z, 0-9 and '-'/g,
      t("the $1 is missing or invalid; choose a default above"),
    )
    .replace(verbatim("the mac column"), t("the column of MAC addresses"));

export async function sendList(tenant: string, options: ImportOptions, isPreview: boolean): Promise<Report> {
  const { file = "", vendor, model } = options;
  const query = { dry_run: isPreview, vendor, model: model && modelKey(model), map: mapping(options) || undefined };
  const body = new Blob([file], { type: "application/octet-stream" });
  try {
    return await api.post("/v1/tenants/{tenant}/devices", { path: { tenant }, query, body });
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    const faults = error.errors.length > 0 ? error.errors : [error.message];
    const more = faults.length > SHOWN_FAULTS ? [t("{count} more", { count: faults.length - SHOWN_FAULTS })] : [];
    const text = [...faults.slice(0, SHOWN_FAULTS).map((fault) => detailText(withoutFlags(fault))), ...more].join(" ");
    throw new ApiError(error.status, t("The list cannot be imported: {text}", { text }), "file");
  }
}
