import { useGet } from "../../api";
import { toE164 } from "../../kit";
import { useDialRules } from "../../kit/form/dialRules";
import { type Contact, nameOf, searchTerm } from "./contact";

const CONTACTS = "/v1/tenants/{tenant}/contacts";
/** One request names all rows of a list. Only a larger phone book is searched for each number. */
const FIRST_PAGE = 200;

/** The contact that has an external number. */
export function useContact(tenant: string, dialled?: string): Contact | undefined {
  const number = toE164(dialled ?? "", useDialRules(tenant));
  const read = { path: { tenant }, live: false };
  const find = (contacts: Contact[] = []): Contact | undefined =>
    contacts.find(({ numbers = [] }) => numbers.some((one) => one.number === number));
  const isExternal = number.startsWith("+");
  const first = useGet(CONTACTS, { ...read, query: { limit: FIRST_PAGE }, enabled: isExternal }).data;
  const isBeyond = isExternal && Boolean(first?.next_cursor) && !find(first?.items);
  const searched = useGet(CONTACTS, { ...read, query: { q: searchTerm(number) }, enabled: isBeyond }).data;
  return isExternal ? (find(first?.items) ?? find(searched?.items)) : undefined;
}

export function useContactName(tenant: string, dialled?: string): string | undefined {
  const contact = useContact(tenant, dialled);
  return contact && nameOf(contact);
}
