import { type Schemas, expect, test } from "../fixtures";

test("an administrator finds, exports and erases a person", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  await api.put(`/v1/tenants/${tenant}/contacts/dana`, { name: "Dana Scully", numbers: [{ number: "+442079460321" }] });
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/personal-data` });
  const number = page.getByRole("textbox", { name: "Extension or phone number" });
  await number.fill("Dana");
  await page.getByRole("button", { name: "Find data" }).click();
  await expect(number).toHaveAccessibleDescription(/neither an extension/);
  await number.fill("+44 (0)20 7946-0321");
  await page.getByRole("button", { name: "Find data" }).click();
  await expect(page.getByText("Dana Scully")).toBeVisible();

  const download = page.waitForEvent("download");
  await page.getByRole("button", { name: "Export" }).click();
  expect((await download).suggestedFilename()).toBe("personal-data.zip");

  await page.getByRole("button", { name: "Erase" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Erase" }).click();
  await expect(page.getByRole("table", { name: "Erasures" })).toContainText(/n1: clean(?!ing)/, { timeout: 45_000 });
  await expect(page.getByText("Dana Scully")).toHaveCount(0);
  expect(await api.get(`/v1/tenants/${tenant}/contacts`)).toMatchObject({ items: [] });
});

test("an operator sets and removes a retention time", async ({ page, api, logIn }) => {
  const [dialog, row] = [page.getByRole("dialog"), page.getByRole("row", { name: "Received faxes" })];
  await logIn("operator", { path: "/retention" });
  await row.getByRole("button", { name: "Set limit" }).click();
  await dialog.getByRole("textbox", { name: "Days to keep" }).fill("730");
  await expect(dialog).toContainText("This cannot be undone");
  await dialog.getByRole("button", { name: "Save and delete older data" }).click();
  await expect(row).toContainText("730 days");
  expect(await api.get<Schemas["Retention"]>("/v1/retention/faxes")).toMatchObject({ keep: "730d" });

  await row.getByRole("button", { name: "Keep all" }).click();
  await dialog.getByRole("button", { name: "Keep all" }).click();
  await expect(row).toContainText("Indefinitely");
});
