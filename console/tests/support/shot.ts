import { type Page, expect, test } from "@playwright/test";
import { pageFaults } from "./inspect.ts";

/** Saves a screenshot with `CONSOLE_FULL=1`. */
export async function shot(page: Page, name: string): Promise<void> {
  if (process.env.CONSOLE_FULL) await page.screenshot({ path: test.info().outputPath(`${name}.png`), fullPage: true });
}

/** Checks a state that the walk through all pages does not reach, such as a dialog or a call. */
export async function inspect(page: Page, name: string): Promise<void> {
  await expect(page.getByRole("status", { name: "Loading" })).toHaveCount(0);
  await shot(page, name);
  expect.soft(await pageFaults(page), name).toEqual([]);
}
