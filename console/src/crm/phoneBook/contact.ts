import type { Schemas } from "../../api";

export type Contact = Schemas["Contact"];

export const CONTACT = "/v1/tenants/{tenant}/contacts/{key}";
export const LABELS = { work: "Work", mobile: "Mobile", home: "Home", fax: "Fax", other: "Other" };

export const nameOf = ({ name, company }: Contact): string => name || company || "";
