// The names of queues, conferences, call flows and greetings.

import { t } from "../i18n";

export const NAME_HELP = t("Letters, digits and hyphens. Spaces become hyphens.");

/** The last part of the path of a page that creates a named resource. No name contains a tilde. */
export const NEW = "~new";

export const toName = (typed = "") => typed.trim().replace(/\s+/g, "-");

/** The key for a display name, such as `buro-sud` for "Büro Süd". */
export const toKey = (typed = "") =>
  typed
    .toLowerCase()
    .normalize("NFKD")
    .replace(/\p{M}/gu, "")
    .replace(/[^a-z0-9]+/gu, (run) => [...run.matchAll(/\p{L}/gu)].map(([one]) => one.codePointAt(0)).join("") || "-")
    .slice(0, 63)
    .replace(/^-|-$/g, "");

export const nameError = (typed?: string) =>
  !/^(?!\.+$)[\w.-]{1,63}$/.test(toName(typed)) && t("Use up to 63 letters without accents, digits and hyphens.");

/** A phone number without the separators that people type. */
export const toNumber = (typed = "") => typed.replace(/[\s().-]/g, "");

export const digitsError = (typed?: string) => !/^\d{1,15}$/.test(toNumber(typed)) && t("Use 1 to 15 digits.");

export const phoneNumberError = (typed?: string) =>
  !/^\+?\d{1,20}$/.test(toNumber(typed)) && t("Enter a phone number, such as +442079460000.");

/** The API does not say which files are fax documents, so the console keeps `.pdf` in their names. */
export const isDocument = (name: string) => name.toLowerCase().endsWith(".pdf");

/** The `display_name` to send with a key. An empty one removes the stored name. */
export const toDisplayName = (key: string, typed = "") => (typed.trim() === key ? "" : typed.trim());
