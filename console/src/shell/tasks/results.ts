// Turns the tasks and the pages' lines that match a text into links. The search imports this module when it opens.

import { Building2, Library, ListChecks } from "lucide-react";
import { type Session, activeNode } from "../../api";
import { language, t } from "../../i18n";
import { tenantPath } from "../../kit/hooks";
import { matchesSearch } from "../../kit/search";
import { canOpen } from "../linkRights";
import { type DescribedEntry, groupByTask } from "../purposes";
import { type NavEntry, PAGES, activeEntry, navEntries } from "../registry";
import type { SearchResult } from "../searchResults";
import { type Match, TaskIndex } from "./rank";
import { type Places, STAFF_TASKS, TASKS, type Vocabulary } from "./table";

export interface Reader {
  session: Session;
  /** The tenant whose page is open, or the user's own. */
  tenant?: string;
  /** The menu entries whose feature the tenant's plan lacks. */
  unpaid: NavEntry[];
}

export interface Guide {
  /** The tasks that match `text`, and then the pages whose line does. */
  search: (text: string, reader: Reader) => SearchResult[];
  purposeOf: (href: string, reader: Reader) => string | undefined;
}

const WORDS = import.meta.glob<Vocabulary>("./words/*.ts", { import: "vocabulary" });
const MOST_TASKS = 6;
const MOST_PAGES = 3;
/** A shorter text is part of too many lines. */
const SHORTEST_IN_LINE = 4;

/** The manual has Tandem's name and the operator's passages. As in the account menu, only operators get links to it. */
const isOperator = ({ role }: Session): boolean => role === "operator";

const isInTenant = (page: string): boolean => !page.startsWith("/");

function manualResult(title: string, [section]: Places): SearchResult {
  const href = `${activeNode()}/manual/${section.replace(/(?=#)|$/, ".html")}`;
  return { href, isExternal: true, icon: Library, kind: t("Manual"), label: title };
}

function pageResult(title: string, page: string, { session, tenant, unpaid }: Reader): SearchResult | undefined {
  if (isInTenant(page) && !tenant) return undefined;
  const scope = isInTenant(page) ? tenant : undefined;
  const href = scope ? `${tenantPath(scope)}/${page}` : page;
  const path = page.replace(/\?.*/, "");
  const route = PAGES.find((one) => one.path === (scope ? `/t/:tenant/${path}` : path));
  // A role that may read a page, but does not have it in the menu, does not do its tasks.
  if (!route || !canOpen(session, href) || route.nav?.when?.(session, scope) === false) return undefined;
  const entry = activeEntry(navEntries(session, scope), href.replace(/\?.*/, ""));
  const result = { href, icon: entry?.icon ?? ListChecks, kind: t("Task"), label: title, detail: entry?.label };
  if (!unpaid.some((one) => one.href === entry?.href)) return result;
  const shop = pageResult(title, "shop", { session, tenant, unpaid });
  return shop && { ...shop, detail: t("Not in your plan") };
}

/** Where a reseller goes for a task that needs a customer. */
function customersResult(title: string, reader: Reader): SearchResult | undefined {
  const customers = pageResult(title, "/customers", reader);
  return customers && { ...customers, icon: Building2, detail: t("Open a customer first") };
}

function taskResult(title: string, places: Places, reader: Reader): SearchResult | undefined {
  const [, ...pages] = places;
  const page = pages.map((one) => pageResult(title, one, reader)).find(Boolean);
  if (page) return page;
  if (isOperator(reader.session)) return manualResult(title, places);
  return !reader.tenant && pages.some(isInTenant) ? customersResult(title, reader) : undefined;
}

function taskResults(matches: Match[], reader: Reader): SearchResult[] {
  const table: Record<string, Places> = { ...TASKS, ...(isOperator(reader.session) && STAFF_TASKS) };
  const found = matches.flatMap(({ id, title }) => {
    const places = table[id];
    const result = places && taskResult(title, places, reader);
    return result ? [{ result, places }] : [];
  });
  const results = found.slice(0, MOST_TASKS).map(({ result }) => result);
  const [best] = found;
  const offersManual = best && !best.result.isExternal && isOperator(reader.session);
  return offersManual ? [...results, manualResult(best.result.label, best.places)] : results;
}

/** The lines of the provider's pages are in English, so a reseller does not get them. */
function describedPages({ session, tenant }: Reader): DescribedEntry[] {
  const scopes = [...(tenant ? [tenant] : []), ...(isOperator(session) ? [undefined] : [])];
  return scopes.flatMap((scope) => groupByTask(navEntries(session, scope), scope)).flatMap(({ entries }) => entries);
}

function pagesByPurpose(text: string, reader: Reader, tasks: SearchResult[]): SearchResult[] {
  const isOffered = ({ href, label }: NavEntry): boolean =>
    matchesSearch(label, text) || tasks.some((task) => task.href === href);
  return describedPages(reader)
    .filter((page) => text.length >= SHORTEST_IN_LINE && matchesSearch(page.purpose, text) && !isOffered(page))
    .slice(0, MOST_PAGES)
    .map(({ href, icon, label, purpose }) => ({ href, icon, label, kind: t("Page"), detail: purpose }));
}

export async function loadGuide(): Promise<Guide> {
  const loading = [...new Set([language, "en"])].flatMap((code) => WORDS[`./words/${code}.ts`]?.() ?? []);
  const index = new TaskIndex(await Promise.all(loading));
  return {
    search: (text, reader) => {
      const tasks = taskResults(index.search(text), reader);
      return [...tasks, ...pagesByPurpose(text, reader, tasks)];
    },
    purposeOf: (href, reader) => describedPages(reader).find((page) => page.href === href)?.purpose,
  };
}
