import type { Schemas } from "../../api";

export type SharedMailbox = Schemas["SharedMailbox"];

export const MAILBOXES = "/v1/tenants/{tenant}/mailboxes";
export const MAILBOX = "/v1/tenants/{tenant}/mailboxes/{key}";

export const labelOf = ({ number = "", name }: SharedMailbox): string => (name ? `${number} – ${name}` : number);
