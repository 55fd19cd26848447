import { type ReactNode, useMemo } from "react";
import { useRouter } from "wouter";
import { useSession } from "../api";
import { tenantOfPath } from "../api/session";
import { type CanOpen, CanOpenContext } from "../kit/canOpen";
import { PAGES, isAllowed } from "./registry";

/** Tells the links below it which pages the session may open. A path without a page may be a redirect. */
export function LinkAccess({ children }: { children: ReactNode }): ReactNode {
  const session = useSession();
  const { parser } = useRouter();
  const canOpen = useMemo((): CanOpen => {
    const routes = PAGES.map((page) => ({ page, pattern: parser(page.path).pattern }));
    return (href) => {
      const path = href.replace(/[?#].*/, "");
      const matches = routes.filter(({ pattern }) => pattern.exec(path));
      return matches.length === 0 || matches.some(({ page }) => isAllowed(page, session, tenantOfPath(path)));
    };
  }, [parser, session]);
  return <CanOpenContext value={canOpen}>{children}</CanOpenContext>;
}
