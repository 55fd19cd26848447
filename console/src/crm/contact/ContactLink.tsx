import type { ReactNode } from "react";
import { useTenant } from "../../api";
import { TextLink, tenantPath, toE164 } from "../../kit";
import { useDialRules } from "../../kit/form/dialRules";

/** The path of an external number's page. Extensions and anonymous callers have none. */
export function useContactPath(dialled = ""): string | undefined {
  const tenant = useTenant();
  const number = toE164(dialled, useDialRules(tenant));
  return /^\+\d+$/.test(number) ? tenantPath(tenant, "phone-book", number) : undefined;
}

export function ContactLink({ number, children }: { number?: string; children: ReactNode }): ReactNode {
  const href = useContactPath(number);
  return href ? <TextLink href={href}>{children}</TextLink> : children;
}
