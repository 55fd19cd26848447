import { type ReactNode, useCallback } from "react";
import { useSession } from "../api";
import { CanOpenContext } from "../kit/canOpen";
import { canOpen } from "./linkRights";

/** Tells the links below it which pages the session may open. */
export function LinkAccess({ children }: { children: ReactNode }): ReactNode {
  const session = useSession();
  const value = useCallback((href: string) => canOpen(session, href), [session]);
  return <CanOpenContext value={value}>{children}</CanOpenContext>;
}
