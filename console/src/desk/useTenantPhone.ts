import { useSession } from "../api";
import { type Phone, usePhone } from "../phone";

/** The user's softphone and its extension, if they belong to this tenant. Its numbers mean nothing in another one. */
export function useTenantPhone(tenant: string): (Phone & { extension: string }) | undefined {
  const session = useSession();
  const phone = usePhone();
  return session.phone && session.tenant === tenant ? { ...phone, extension: session.phone.extension } : undefined;
}
