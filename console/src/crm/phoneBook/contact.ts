import type { Schemas } from "../../api";
import { t } from "../../i18n";

export type Contact = Schemas["Contact"];

export const CONTACTS = "/v1/tenants/{tenant}/contacts";
export const CONTACT = "/v1/tenants/{tenant}/contacts/{key}";
export const LABELS = { work: t("Work"), mobile: t("Mobile"), home: t("Home"), fax: t("Fax"), other: t("Other") };

export const nameOf = ({ name, company }: Contact): string => name || company || "";

/** The server compares numbers as it stores them, without spaces. */
export const searchTerm = (text: string) =>
  /^[\d\s+()./-]+$/.test(text) ? text.replace(/\D/g, "").replace(/^0+/, "") : text.trim();
