// Sends a list of phones to the API, with a column mapping.

import { ApiError, type Schemas, api } from "../../api";
import { t } from "../../i18n";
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

export async function sendList(tenant: string, options: ImportOptions, isPreview: boolean): Promise<Report> {
  const { file = "", vendor, model } = options;
  const query = { dry_run: isPreview, vendor, model: model && modelKey(model), map: mapping(options) || undefined };
  const body = new Blob([file], { type: "application/octet-stream" });
  try {
    return await api.post("/v1/tenants/{tenant}/devices", { path: { tenant }, query, body });
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    const [faults, { noteText }] = [error.messages, await import("../../i18n/server/messages")];
    const more = faults.length > SHOWN_FAULTS ? [t("{count} more", { count: faults.length - SHOWN_FAULTS })] : [];
    const text = [...faults.slice(0, SHOWN_FAULTS).map((fault) => noteText(fault, FIELDS)), ...more].join(" ");
    throw new ApiError(error.status, t("The list cannot be imported: {text}", { text }), "file");
  }
}
