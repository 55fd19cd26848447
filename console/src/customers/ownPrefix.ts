import { useSession } from "../api";

/** The start of the names of a reseller's own issuers, plans and rate decks. It is empty for an operator. */
export function useOwnPrefix(): string {
  const { role, tenant } = useSession();
  return role === "reseller" && tenant ? `${tenant}.` : "";
}
