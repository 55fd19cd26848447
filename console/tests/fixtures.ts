import { type Locator, type Page, test as base, expect } from "@playwright/test";
import { parsePhoneNumberFromString } from "libphonenumber-js";
import type { Role } from "../src/api/types.ts";
import { type LoginOptions, api, makeTenant, makeUser, openLink } from "./support/cluster.ts";

export type { Schemas } from "../src/api/types.ts";
export { SIP_PASSWORD, makeUser, unique } from "./support/cluster.ts";
export { CONSOLE_URL, TANDEM_URL } from "./support/environment.ts";
export { expect };

interface Fixtures {
  /** The API, as an operator. */
  api: typeof api;
  makeTenant: typeof makeTenant;
  /** Creates a user with this role, logs in by link, and returns the user's e-mail address. */
  logIn: (role: Role, options?: LoginOptions & { page?: Page }) => Promise<string>;
  /** Fails the test if a page throws. */
  pageErrors: string[];
}

export const test = base.extend<Fixtures>({
  pageErrors: [
    async ({ context }, provide) => {
      const errors: string[] = [];
      context.on("weberror", (error) => errors.push(error.error().stack ?? error.error().message));
      await provide(errors);
      expect(errors, "uncaught errors in the page").toEqual([]);
    },
    { auto: true },
  ],
  api: [api, { option: true }],
  // eslint-disable-next-line no-empty-pattern -- Playwright reads the dependencies from this pattern.
  makeTenant: async ({}, provide) => provide(makeTenant),
  logIn: async ({ page, pageErrors }, provide) => {
    await provide(async (role, options = {}) => {
      const { email } = await makeUser(role, options);
      options.page?.on("pageerror", (error) => pageErrors.push(error.message));
      await openLink(options.page ?? page, email, options.path);
      return email;
    });
  },
});

/** Picks an option of the select or picker with this label. */
export async function choose(scope: Page | Locator, label: string | RegExp, option: string | RegExp) {
  const page = "page" in scope ? scope.page() : scope;
  const input = scope
    .getByRole("combobox", { name: label })
    .or(scope.getByRole("textbox", { name: label }))
    .first();
  await input.focus();
  if (typeof option === "string" && (await input.isEditable())) await input.fill(option);
  if ((await input.getAttribute("aria-expanded")) !== "true") await input.click();
  await page.getByRole("option", { name: option }).first().click();
}

/** Opens a page by its entry in the sidebar, or else under "Settings" or "More". */
export async function openPage(page: Page, name: string) {
  const sidebar = page.getByRole("navigation", { name: "Main" });
  const entry = sidebar.getByRole("link", { name, exact: true });
  const settings = sidebar.getByRole("link", { name: /^(Settings|More)$/ }).first();
  await expect(settings).toBeVisible();
  if (await entry.isVisible()) return entry.click();
  await settings.click();
  await page.getByRole("main").getByRole("link", { name, exact: true }).click();
}

/** Opens a tab of "Calls" or "Reports". */
export async function openTab(page: Page, hub: string, name: string): Promise<void> {
  await openPage(page, hub);
  await page.getByRole("main").getByRole("navigation", { name: hub }).getByRole("link", { name }).click();
}

/** Agrees whenever a form asks about its effect on the calls that the test has made. */
export const acceptEffects = (page: Page): Promise<void> =>
  page.addLocatorHandler(page.getByRole("button", { name: "Save this change" }), (button) => button.click());

/** A phone number as the console shows it. */
export const phoneText = (number: string) => parsePhoneNumberFromString(number)?.formatInternational() ?? number;
