import { choose, expect, openPage, test } from "../fixtures.ts";
import { inspect } from "../support/shot.ts";

test("invoices name their issuer, and a ledger names its calls", async ({ page, logIn }) => {
  await logIn("operator");
  await openPage(page, "Invoices");
  await expect(page.getByText("Issued by Example Telecom Ltd (sample)").first()).toBeVisible();
  await inspect(page, "invoices");
  await page.goto("/t/harbour-dental-sample");
  await page.getByRole("tab", { name: "Ledger" }).click();
  await choose(page, "Type", "Call");
  await expect(page.getByRole("link", { name: /→ \+[\d ]+ · \d+:\d\d/ }).first()).toBeVisible();
  await inspect(page, "ledger");
});
