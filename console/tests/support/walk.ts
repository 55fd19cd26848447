// Opens every page in the menu, its tabs, and the first detail page of each list.

import { type Page, expect } from "@playwright/test";
import { settled, textFaults } from "./inspect.ts";

/** Returns the faults of the open page. */
type Inspect = (page: Page) => Promise<string[]>;

async function inspectTabs(page: Page, inspect: Inspect): Promise<string[]> {
  const faults = await inspect(page);
  const tabs = page.getByRole("main").getByRole("tablist").first().getByRole("tab");
  for (const tab of (await tabs.all()).slice(1)) {
    await tab.click();
    faults.push(...(await inspect(page)));
  }
  return faults;
}

/** Navigates as the console's links do, without loading the document again. */
async function open(page: Page, path: string) {
  await page.evaluate((to) => history.pushState(null, "", to), path);
}

const hrefs = (page: Page, selector: string) =>
  page.locator(selector).evaluateAll((links) => links.map((link) => link.getAttribute("href") ?? ""));

export async function walk(page: Page, inspect: Inspect, further = ["/account"]): Promise<string[]> {
  await settled(page);
  const paths = new Set([...(await hrefs(page, "nav [role=group] a")), ...further]);
  expect(paths.size, "pages in the sidebar").toBeGreaterThan(3);
  const settings = [...paths].find((path) => path.endsWith("/all-settings") || path === "/more");
  if (settings) {
    expect(paths.size, "the sidebar is short").toBeLessThanOrEqual(settings === "/more" ? 17 : 15);
    await open(page, settings);
    await expect(page.getByRole("heading", { name: /^(Settings|More)$/ })).toBeVisible();
    for (const path of await hrefs(page, "main a.nav-link")) paths.add(path);
  }
  const lists = new Set(paths);
  const faults: string[] = [];
  for (const path of paths) {
    await open(page, path);
    await settled(page);
    const [detail] = await hrefs(page, "main a.row-link");
    for (const tab of await hrefs(page, "main .hub-tabs a")) for (const set of [paths, lists]) set.add(tab);
    if (detail && lists.has(path)) paths.add(detail);
    faults.push(...(await inspectTabs(page, inspect)));
  }
  return faults;
}

const WRITE = /^\s*(Add|Assign|Buy|Cancel|Change|Create|Delete|Edit|Import|Invite|Log in|Restore|Save|Top up|Undo)\b/;

/** Takes links, each with a page that has it, and returns those that lead to "No access". */
async function closedLinks(page: Page, links: Map<string, string>): Promise<string[]> {
  const faults: string[] = [];
  for (const [href, source] of links) {
    await open(page, href);
    await settled(page);
    if (await page.getByRole("heading", { name: "No access" }).count()) faults.push(`${source}: link to ${href}`);
  }
  return faults;
}

/** The errors, refused requests and links of all pages in the menu, and the buttons that a read-only role must lack. */
export async function menuFaults(page: Page, isReadOnly: boolean): Promise<string[]> {
  const refused: string[] = [];
  const links = new Map<string, string>();
  const visited = new Set<string>();
  page.on("response", (response) => response.status() === 403 && refused.push(`403 for ${response.url()}`));
  const inspect = async () => {
    await settled(page);
    const buttons = await page.locator("main .mantine-Button-root:not(:disabled)").allTextContents();
    visited.add(new URL(page.url()).pathname);
    for (const href of await hrefs(page, "main a[href^='/']:not(.row-link, [download], [target])")) {
      links.set(href.replace(/[?#].*/, ""), page.url());
    }
    const writes = buttons.filter((label) => isReadOnly && WRITE.test(label));
    const faults = [...(await page.evaluate(textFaults)), ...refused.splice(0), ...writes];
    return faults.map((fault) => `${page.url()}: ${fault}`);
  };
  const faults = await walk(page, inspect, []);
  for (const path of visited) links.delete(path);
  return [...faults, ...(await closedLinks(page, links))];
}
