// Opens every page in each role's menu, its tabs, and the first detail page of each list.
// Each page is inspected in light, in dark and at a phone's width. CONSOLE_FULL=1 saves those three screenshots.

import type { Page } from "@playwright/test";
import type { Role } from "../../src/api/types.ts";
import { expect, test } from "../fixtures.ts";
import { contrastFaults, overflowFaults, pageFaults, settled } from "../support/inspect.ts";
import { makeSampleTenant } from "../support/sampleTenant.ts";
import { walk } from "../support/walk.ts";

const IS_FULL = process.env.CONSOLE_FULL === "1";
const ROLES = process.env.CONSOLE_ROLES?.split(",");
const DESKTOP = { width: 1440, height: 900 };
const PHONE = { width: 390, height: 844 };

interface Walk {
  role: Role;
  scope: "provider" | "tenant";
}

const WALKS: Walk[] = [
  { role: "operator", scope: "provider" },
  { role: "operator", scope: "tenant" },
  { role: "reseller", scope: "provider" },
  { role: "reseller", scope: "tenant" },
  { role: "tenant_admin", scope: "tenant" },
  { role: "supervisor", scope: "tenant" },
  { role: "user", scope: "tenant" },
];

/** Follows a change of the system's setting, and waits for the colours' transitions. */
async function switchScheme(page: Page, colorScheme: "light" | "dark") {
  await page.emulateMedia({ colorScheme });
  await page.waitForFunction(
    (scheme) =>
      document.documentElement.dataset.mantineColorScheme === scheme &&
      !document.getAnimations().some((animation) => animation instanceof CSSTransition),
    colorScheme,
  );
}

async function inspect(page: Page): Promise<string[]> {
  await settled(page);
  const { pathname, search } = new URL(page.url());
  const name = pathname + search;
  const screenshot = async (size: string) => {
    if (IS_FULL) await page.screenshot({ path: test.info().outputPath(`${size}${name.replace(/\W+/g, "-")}.png`) });
  };
  const faults = await pageFaults(page);
  await screenshot("light");
  await switchScheme(page, "dark");
  faults.push(...(await contrastFaults(page)).map((fault) => `in dark: ${fault}`));
  await screenshot("dark");
  await page.setViewportSize(PHONE);
  faults.push(...(await overflowFaults(page)));
  await screenshot("phone");
  await page.setViewportSize(DESKTOP);
  await switchScheme(page, "light");
  return faults.map((fault) => `${name}: ${fault}`);
}

let sample: Awaited<ReturnType<typeof makeSampleTenant>>;
test.beforeAll(async () => {
  sample = await makeSampleTenant();
});

for (const { role, scope } of WALKS.filter(({ role }) => ROLES?.includes(role) ?? true)) {
  test(`${role} opens the ${scope} pages`, async ({ page, logIn }) => {
    test.slow();
    const { tenant, reseller } = sample;
    const user = { operator: {}, reseller: { tenant: reseller } }[role as string] ?? { tenant, extension: "101" };
    const isVisitor = scope === "tenant" && !("extension" in user);
    await logIn(role, { ...user, path: isVisitor ? `/t/${tenant}` : "/" });
    expect(await walk(page, inspect)).toEqual([]);
  });
}

test("the inspection finds each kind of fault", async ({ page }) => {
  await page.setContent(`<main style="width: 2000px"><h1>Accounts</h1><div data-error>Refused</div>
    <p>5f0c1d2e3a4b49c8a7d6e5f403122130</p><p>{"calls": 1}</p><p>rate_deck</p><p>NaN</p><button></button></main>`);
  const faults = (await pageFaults(page)).join("\n");
  for (const kind of ["error:", "raw id:", "JSON:", "API name:", "missing value:", "axe button-name", "wider than"]) {
    expect(faults).toContain(kind);
  }
  await page.setContent('<main><h1 style="color: #eee">Accounts</h1></main>');
  expect((await contrastFaults(page)).join()).toContain("axe color-contrast");
  expect(await pageFaults(page)).toContain("the page is blank");
});
