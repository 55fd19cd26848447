// A mailbox holds voicemail messages and received faxes.

import { type Schemas, api, apiUrl, download } from "../../api";
import { t } from "../../i18n";
import { formatPhone } from "../../kit";

export type Message = Schemas["MessageView"];

export const isFax = (message: Message): boolean => message.pages > 0;
export const senderOf = ({ name, from }: Message): string => name || (from ? formatPhone(from) : t("Anonymous"));
export const describe = (message: Message): string =>
  isFax(message)
    ? t("fax from {message}", { message: senderOf(message) })
    : t("voicemail from {message}", { message: senderOf(message) });

export const contentUrl = (tenant: string, { id }: Message): string =>
  apiUrl("/v1/tenants/{tenant}/messages/{id}/sound", { path: { tenant, id } });

export async function markHeard(tenant: string, { id, heard }: Message): Promise<void> {
  if (!heard) await api.put("/v1/tenants/{tenant}/messages/{id}", { path: { tenant, id }, body: { heard: true } });
}

export function downloadMessage(tenant: string, message: Message): Promise<void> {
  const [kind, extension] = isFax(message) ? ["fax", "pdf"] : ["voicemail", "wav"];
  const name = [kind, message.from || "anonymous", message.time.slice(0, 19).replace(/[T:]/g, "-")].join("-");
  return download(contentUrl(tenant, message), `${name}.${extension}`);
}
