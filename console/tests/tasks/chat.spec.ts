import { expect, test } from "../fixtures.ts";

test("two users chat live, and see their unread counts", async ({ page: ann, browser, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const ben = await browser.newPage();
  await logIn("user", { tenant, extension: "101", path: `/t/${tenant}/chat` });
  await logIn("user", { tenant, extension: "102", page: ben });

  await ann.getByRole("button", { name: /Ben/ }).click();
  await ann.getByRole("textbox", { name: "Message" }).fill("Lunch at one?");
  await ann.keyboard.press("Enter");
  await expect(ann.getByRole("log")).toContainText("Lunch at one?");

  await ben.getByRole("link", { name: "Chat 1 new" }).click();
  await ben.getByRole("button", { name: /Ann.*Lunch at one/ }).click();
  await expect(ben.getByText("1 new")).toHaveCount(0);
  await ben.getByRole("textbox", { name: "Message" }).fill("x".repeat(2049));
  await expect(ben.getByText("The message is too long.")).toBeVisible();
  await ben.getByRole("textbox", { name: "Message" }).fill("Gladly");
  await ben.getByRole("button", { name: "Send" }).click();
  await expect(ann.getByRole("log")).toContainText("Gladly");
  await ben.getByRole("textbox", { name: "Message" }).fill("Menu (https://cafe.example/a?b=1), not ftp://cafe.example");
  await ben.getByRole("button", { name: "Send" }).click();
  await expect(ann.getByRole("log").getByRole("link")).toHaveAttribute("href", "https://cafe.example/a?b=1");
  await ben.close();
});

test("an administrator adds a group and writes to it", async ({ page, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  await logIn("tenant_admin", { tenant, extension: "101", path: `/t/${tenant}/chat-groups` });
  await page.getByRole("button", { name: "Add chat group" }).click();
  await page.getByRole("textbox", { name: "Name" }).fill("sales");
  await page.getByRole("combobox", { name: "Members" }).click();
  await page.getByRole("option", { name: /Ann/ }).click();
  await page.getByRole("option", { name: /Ben/ }).click();
  await page.getByRole("textbox", { name: "Title" }).fill("Sales team");
  await page.getByRole("button", { name: "Save" }).click();
  await expect(page.getByText("Chat group saved")).toBeVisible();

  await page.getByRole("link", { name: "Chat", exact: true }).click();
  await page.getByRole("button", { name: /Sales team/ }).click();
  await expect(page.getByText("Ann, Ben")).toBeVisible();
  await page.getByRole("textbox", { name: "Message" }).fill("Welcome");
  await page.keyboard.press("Enter");
  await expect(page.getByRole("log")).toContainText("Welcome");
});

test("a user sends an SMS, and sees its parts and its delivery", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const prefix = `+44770${String(Date.now()).slice(-6)}`;
  const [from, to] = [`${prefix}1`, `${prefix}2`];
  for (const [did, extension] of Object.entries({ [from]: "101", [to]: "102" })) {
    await api.put(`/v1/tenants/${tenant}/numbers/${did}`, { to: { extension }, sms: { extensions: [extension] } });
  }
  await api.put(`/v1/tenants/${tenant}/contacts/dana`, { name: "Dana Reyes", numbers: [{ number: to }] });
  await logIn("user", { tenant, extension: "101", path: `/t/${tenant}/chat` });
  await page.getByRole("button", { name: "New SMS" }).click();
  await page.getByRole("textbox", { name: "To" }).fill("Dana");
  await page.getByRole("button", { name: /Dana Reyes/ }).click();
  await expect(page.getByRole("textbox", { name: "To" })).toHaveValue(to);
  await page.getByRole("button", { name: "Write message" }).click();
  const message = page.getByRole("textbox", { name: "Message" });
  await message.fill("€".repeat(80));
  await expect(page.getByText("1 SMS part · 0 characters left")).toBeVisible();
  await message.fill("ж".repeat(71));
  await expect(page.getByText("2 SMS parts · 63 characters left")).toBeVisible();
  await page.getByRole("button", { name: "Send" }).click();
  await expect(page.getByRole("log")).toContainText(/2 parts.*Delivered/);
  await expect(page.getByRole("button", { name: /Dana Reyes.*ж/ })).toBeVisible();
});
