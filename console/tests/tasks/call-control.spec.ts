import { choose, expect } from "../fixtures.ts";
import { test } from "../support/softphone.ts";

test("an administrator places a call, and holds, mutes and transfers its parties", async ({ office, page, logIn }) => {
  const [ann, ben, cy] = await Promise.all([office.phoneOf("101"), office.phoneOf("102"), office.phoneOf("103")]);
  await logIn("tenant_admin", { tenant: office.tenant, path: `/t/${office.tenant}/live-calls` });
  await page.getByRole("button", { name: "Place a call" }).click();
  await choose(page, "Calling extension", "101");
  await page.getByRole("textbox", { name: "Phone number" }).fill("102");
  await page.getByRole("button", { name: "Call", exact: true }).click();
  await ann.answer();
  await ben.answer();

  const party = (number: string) => page.getByRole("group", { name: `Party ${number}` });
  await party("102").getByRole("button", { name: "Mute" }).click();
  await expect(party("102")).toContainText("Muted");
  await party("101").getByRole("button", { name: "Hold" }).click();
  await expect(party("101")).toContainText("On hold");

  await party("101").getByRole("button", { name: "Transfer" }).click();
  await choose(page, "Extension", "103");
  await page.getByRole("dialog").getByRole("button", { name: "Transfer" }).click();
  await cy.answer();
  await ben.shows("Ready");
  await expect(party("103")).toBeVisible();
  await expect(party("101")).not.toContainText("On hold");
});

test("a user saves a mobile number, and learns why a handover failed", async ({ office }) => {
  const [ann, ben] = await Promise.all([office.phoneOf("101", { page: "call-handling" }), office.phoneOf("102")]);
  await ann.page.getByRole("textbox", { name: "Mobile number" }).fill("+999 700 900101");
  await ann.page.getByRole("button", { name: "Save", exact: true }).click();
  await expect(ann.page.getByText("Call handling saved")).toBeVisible();
  await ann.dial("102");
  await ben.answer();
  // No trunk takes this country code.
  await ann.press("Move to mobile");
  await expect(ann.panel).toContainText("The last handover failed.");
  await ann.shows("Connected");
});
