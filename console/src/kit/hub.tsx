import { type ReactNode, createContext } from "react";
import { useLocation, useSearch } from "wouter";
import { PageLink } from "./links";

export interface Hub {
  label: string;
  tabs?: { href: string; label: string }[];
}

/** The shell provides it to a page that is a tab of a menu entry. */
export const HubContext = createContext<Hub | undefined>(undefined);

/** The period stays chosen from tab to tab. */
const SHARED_PARAMETERS = ["period", "first", "last"];

export function HubTabs({ label, tabs = [] }: Hub): ReactNode {
  const [[path], search] = [useLocation(), new URLSearchParams(useSearch())];
  const shared = new URLSearchParams([...search].filter(([name]) => SHARED_PARAMETERS.includes(name)));
  const query = shared.size > 0 ? `?${shared}` : "";
  return (
    <nav className="hub-tabs" aria-label={label}>
      {tabs.map((tab) => (
        <PageLink key={tab.href} href={tab.href + query} aria-current={tab.href === path ? "page" : undefined}>
          {tab.label}
        </PageLink>
      ))}
    </nav>
  );
}
