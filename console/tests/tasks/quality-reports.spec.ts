// Runs on the sample data, whose calls have phones and sites.

import { choose, expect, test, unique } from "../fixtures";

test("leads from a firmware's quality to its calls and to a deny rule", async ({ page, api, logIn }) => {
  await logIn("operator", { path: "/phone-quality" });
  await choose(page, "Group by", "Firmware");
  await page
    .getByRole("row", { name: /66\.84\.0\.125/ })
    .getByRole("link")
    .first()
    .click();
  await expect(page.getByRole("heading", { name: "Calls of Yealink T46S 66.84.0.125" })).toBeVisible();
  await choose(page, "Show", "All calls");
  await expect(page.getByRole("columnheader", { name: "Media fault" })).toBeVisible();
  await page.getByRole("table", { name: "Calls" }).getByRole("link").first().click();
  await expect(page.getByRole("table", { name: "Phones" })).toContainText("66.84.0.125");

  await page.goBack();
  await page.getByRole("link", { name: "Add to deny list" }).click();
  await expect(page.getByText("No registered phone matches this rule.")).toBeVisible();
  await page.getByRole("textbox", { name: "Highest version" }).fill("newest");
  await expect(page.getByRole("region", { name: "Affected phones" })).toContainText("Highest version must be");
  await page.getByRole("textbox", { name: "Highest version" }).clear();
  const name = unique("rule");
  await page.getByRole("textbox", { name: "Name" }).fill(name);
  await page.getByRole("textbox", { name: "Reason" }).fill("One-way audio after hold");
  await page.getByRole("button", { name: "Save" }).click();
  await expect(page.getByRole("row", { name: new RegExp(name) })).toContainText("One-way audio after hold");
  expect(await api.get(`/v1/denied-phones/${name}`)).toMatchObject({ model: "Yealink T46S", firmware: "66.84.0.125" });
});
