// A hub is one entry of the menu for several pages, which are its tabs. Each tab keeps its own path, rights and chunk.

import { ChartColumn, PhoneCall } from "lucide-react";
import { t } from "../i18n";
import type { NavEntry } from "./registry";

export const HUBS = {
  calls: { label: t("Calls"), icon: PhoneCall },
  reports: { label: t("Reports"), icon: ChartColumn },
} as const;

/** Replaces the pages of each hub by one entry, which opens the first of them. */
export function foldHubs(entries: NavEntry[]): NavEntry[] {
  return entries.flatMap((entry) => {
    if (!entry.hub) return entry;
    const tabs = entries.filter(({ hub }) => hub === entry.hub);
    return entry === tabs[0] ? { ...HUBS[entry.hub], group: entry.group, href: entry.href, tabs } : [];
  });
}
