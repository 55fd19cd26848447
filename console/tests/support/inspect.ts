// Finds what must not be on any page of the console.

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import type { Page } from "@playwright/test";
import type Axe from "axe-core";

const AXE_SOURCE = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");

/** Waits until the page has its heading or has failed, and nothing is loading. */
export async function settled(page: Page) {
  const isSettled = () =>
    document.querySelector("main h1, [data-error]") &&
    !document.querySelector('[aria-busy="true"], [aria-label="Loading"]');
  await page.waitForFunction(isSettled, undefined, { timeout: 30_000 });
}

/** Runs in the page. Text in `code`, `pre`, inputs and a change's values may be technical. */
export function textFaults(): string[] {
  const patterns = {
    "raw id": /\b[0-9a-f]{24,}\b|\b[0-9a-f]{8}(-[0-9a-f]{4}){3}-/,
    JSON: /[{[]\s*"|"\s*:\s*["\d[{]|\[object /,
    "API name": /(^|\s)[a-z]+(_[a-z0-9]+)+($|[\s.,:])|`/,
    "missing value": /\b(undefined|NaN|Invalid Date)\b|^null$/,
  };
  const faults = [...document.querySelectorAll("[data-error]")].map((alert) => `error: ${alert.textContent}`);
  const main = document.querySelector("main");
  const heading = main?.querySelector("h1")?.innerText ?? "";
  if (!heading || main?.innerText.trim() === heading) faults.push("the page is blank");
  if (["Page not found", "No access"].includes(heading)) faults.push(heading);
  const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  while (walker.nextNode()) {
    const { parentElement: parent, textContent: text } = walker.currentNode;
    if (!text || !parent?.checkVisibility() || parent.closest("code, pre, textarea, del, ins")) continue;
    for (const [name, pattern] of Object.entries(patterns)) if (pattern.test(text)) faults.push(`${name}: ${text}`);
  }
  return faults;
}

async function axeFaults(page: Page, runOnly: Axe.RunOnly): Promise<string[]> {
  if (!(await page.evaluate(() => "axe" in window))) await page.evaluate(AXE_SOURCE);
  return page.evaluate(async (runOnly) => {
    const { axe } = window as unknown as { axe: typeof Axe };
    const { violations } = await axe.run({ runOnly, resultTypes: ["violations"] });
    return violations.map(({ id, nodes: [first, ...others] }) => {
      const summary = first?.failureSummary?.replace(/\s+/g, " ").slice(0, 220);
      return `axe ${id}: ${first?.html.slice(0, 200)} (and ${others.length} more) ${summary}`;
    });
  }, runOnly);
}

/** The accessibility violations that depend on the colour scheme. */
export function contrastFaults(page: Page): Promise<string[]> {
  return axeFaults(page, { type: "rule", values: ["color-contrast", "link-in-text-block"] });
}

export async function overflowFaults(page: Page): Promise<string[]> {
  const excess = await page.evaluate(async () => {
    // Charts resize in the frame after the window does.
    for (let frame = 0; frame < 3; frame += 1) await new Promise(requestAnimationFrame);
    return document.documentElement.scrollWidth - document.documentElement.clientWidth;
  });
  return excess > 0 ? [`the page is ${excess} px wider than the window`] : [];
}

/** Errors, raw API values, accessibility violations and horizontal overflow. */
export async function pageFaults(page: Page): Promise<string[]> {
  const wcag: Axe.RunOnly = { type: "tag", values: ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa"] };
  return [...(await page.evaluate(textFaults)), ...(await axeFaults(page, wcag)), ...(await overflowFaults(page))];
}
