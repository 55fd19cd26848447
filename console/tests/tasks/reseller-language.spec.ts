import { expect, test } from "../fixtures.ts";
import { settled } from "../support/inspect.ts";
import { shot } from "../support/shot.ts";
import { walk } from "../support/walk.ts";

test("a reseller chooses German, and each page of the menu follows", async ({ page, makeTenant, logIn }) => {
  test.slow();
  await logIn("reseller", { tenant: await makeTenant() });
  await page.getByRole("button", { name: "Account menu" }).click();
  await page.getByRole("menuitem", { name: "Deutsch" }).click();
  await expect(page.getByText("Die Anrufe Ihrer Kunden.")).toBeVisible();
  const englishLines = async () => {
    await settled(page);
    await shot(page, `reseller${new URL(page.url()).pathname.replaceAll("/", "-")}`);
    const lines = (await page.locator("body").innerText()).split("\n");
    return lines.filter((line) => /\b(the|your|yet|customers?)\b|[¦{]/i.test(line));
  };
  expect(await walk(page, englishLines, ["/customers/new"])).toEqual([]);
});
