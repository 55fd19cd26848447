// The menu's pages grouped by task, each with a line that says what it is for. "Settings", "More" and the search show
// the lines. They are not in the areas' routes.ts, which each visit loads.

import type { NavEntry } from "../registry";
import { PROVIDER_GROUPS } from "./provider";
import { TENANT_GROUPS } from "./tenant";

export interface PageGroup {
  title: string;
  /** Each page's line, in the order of display. */
  pages: Record<string, string>;
}

export type DescribedEntry = NavEntry & { purpose: string };

const keyOf = (href: string): string => href.replace(/^\/t\/[^/]+\/?/, "");

/** Sorts the menu entries of `tenant`, or the provider's, into their groups. An empty group is omitted. */
export function groupByTask(entries: NavEntry[], tenant?: string): { title: string; entries: DescribedEntry[] }[] {
  const describe = ([key, purpose]: [string, string]): DescribedEntry[] =>
    entries.filter(({ href }) => keyOf(href) === key).map((entry) => ({ ...entry, purpose }));
  return (tenant ? TENANT_GROUPS : PROVIDER_GROUPS)
    .map(({ title, pages }) => ({ title, entries: Object.entries(pages).flatMap(describe) }))
    .filter((group) => group.entries.length > 0);
}
