// The phone book's contacts as recipients of SMS.

import { useGet, useTenant } from "../api";
import { LABELS, nameOf, searchTerm } from "../crm/phoneBook/contact";

const CONTACTS_SHOWN = 8;

/** The numbers of the contacts that match a name or a number, without fax numbers. An empty text matches nobody. */
export function useRecipients(text: string) {
  const q = searchTerm(text);
  const { data } = useGet("/v1/tenants/{tenant}/contacts", {
    path: { tenant: useTenant() },
    query: { q, sort: "name", limit: CONTACTS_SHOWN },
    enabled: q !== "",
    live: false,
  });
  return (data?.items ?? []).flatMap((contact) =>
    (contact.numbers ?? [])
      .filter(({ label }) => label !== "fax")
      .map(({ number = "", label = "work" }) => ({ name: nameOf(contact), number, label: LABELS[label] })),
  );
}
