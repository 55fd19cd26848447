// Follows the console's links, once for each route and tab.

import type { Page } from "@playwright/test";
import { settled } from "./inspect.ts";

const { PAGES }: { PAGES: { path: string }[] } = await import(new URL("../i18n/pages.mjs", import.meta.url).href);
/** Literal paths come first, as in the router. */
const ROUTES = PAGES.map(({ path }) => path)
  .sort((a, b) => a.split(":").length - b.split(":").length)
  .map((path) => ({ path, pattern: new RegExp(`^${path.replace(/:\w+/g, "[^/]+")}/?$`) }));

/** The links of one route and tab differ only in their data, so one stands for all. */
function kindOf(href: string): string {
  const { pathname, searchParams } = new URL(href, "http://console");
  const route = ROUTES.find(({ pattern }) => pattern.test(pathname))?.path ?? pathname;
  return `${route} ${searchParams.get("tab") ?? ""}`;
}

/** Runs in the page. The server's own pages, such as the API reference, open in another browser tab. */
function readPage(): { links: string[]; faults: string[] } {
  const links = [...document.querySelectorAll("a[href^='/']:not([download], [target])")];
  const heading = document.querySelector("main h1")?.textContent ?? "";
  const errors = [...document.querySelectorAll("[data-error]")].map((alert) => alert.textContent ?? "");
  return {
    links: links.map((link) => link.getAttribute("href") ?? ""),
    faults: [...["No access", "Page not found"].filter((title) => title === heading), ...errors],
  };
}

/** Opens each page that links lead to from `starts`. Returns their number, and each refusal or error. */
export async function crawl(page: Page, starts: string[]): Promise<{ visited: number; faults: string[] }> {
  const queue = new Map(starts.map((href) => [kindOf(href), { href, source: "the start" }]));
  const faults: string[] = [];
  for (const { href, source } of queue.values()) {
    const read = async (): Promise<void> => {
      await settled(page);
      const found = await page.evaluate(readPage);
      faults.push(...found.faults.map((fault) => `${page.url()}, linked from ${source}: ${fault}`));
      for (const link of found.links) {
        if (!queue.has(kindOf(link))) queue.set(kindOf(link), { href: link, source: href });
      }
    };
    // As the console's links do, this does not load the document again.
    await page.evaluate((to) => history.pushState(null, "", to), href);
    await read();
    const tabs = href.includes("tab=") ? [] : await page.locator("main .page-tabs").first().getByRole("tab").all();
    for (const tab of tabs.slice(1)) await tab.click().then(read);
  }
  return { visited: queue.size, faults };
}
