import { expect, test, unique } from "../fixtures.ts";
import { pageFaults } from "../support/inspect.ts";

test("a prospect tests a line with a link, and the staff reads the result", async ({ page, browser, logIn }) => {
  const name = unique("Bakery");
  await logIn("operator", { path: "/line-tests" });
  await page.getByRole("button", { name: "New line test" }).click();
  await page.getByRole("textbox", { name: "Prospect" }).fill(name);
  await page.getByRole("textbox", { name: "Calls to try" }).fill("2");
  await page.getByRole("button", { name: "Create link" }).click();
  const link = await page.getByRole("textbox", { name: "Link", exact: true }).inputValue();
  await page.getByRole("button", { name: "Done" }).click();

  const prospect = await (await browser.newContext()).newPage();
  await prospect.goto(new URL(new URL(link).pathname, page.url()).href);
  await expect(prospect.getByText(`A line test for ${name}`)).toBeVisible();
  await prospect.getByRole("button", { name: "Start the test" }).click();
  // The verdict depends on the machine's load.
  await expect(prospect.getByText("Your provider has received this result")).toBeVisible({ timeout: 90_000 });
  await expect(prospect.getByRole("group", { name: "Packet loss" })).toContainText("%");
  expect(await pageFaults(prospect)).toEqual([]);

  await page.getByRole("link", { name }).click();
  await expect(page.getByRole("heading", { name: /^Browser test/ })).toBeVisible();
  await expect(page.getByRole("cell", { name: "1 call" })).toBeVisible();
  await page.getByRole("button", { name: "Delete" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
  await expect(page.getByText("Line test deleted")).toBeVisible();
  await prospect.reload();
  await expect(prospect.getByRole("heading", { name: "This link has expired or is incomplete" })).toBeVisible();
});
