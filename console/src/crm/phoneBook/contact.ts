import type { Schemas } from "../../api";

export type Contact = Schemas["Contact"];

export const CONTACT = "/v1/tenants/{tenant}/contacts/{key}";
export const LABELS = { work: "Work", mobile: "Mobile", home: "Home", fax: "Fax", other: "Other" };

export const nameOf = ({ name, company }: Contact): string => name || company || "";

/** The server compares numbers as it stores them, without spaces. */
export const searchTerm = (text: string) =>
  /^[\d\s+()./-]+$/.test(text) ? text.replace(/\D/g, "").replace(/^0+/, "") : text.trim();
