import { expect, test } from "../fixtures";

test("an administrator restores one deleted contact and purges another", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  for (const id of ["dana", "fox"]) {
    await api.put(`/v1/tenants/${tenant}/contacts/${id}`, { name: id, numbers: [{ number: "+442079460321" }] });
    await api.delete(`/v1/tenants/${tenant}/contacts/${id}`);
  }
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/trash` });
  for (const [id, action] of Object.entries({ dana: "Restore", fox: "Purge" })) {
    const row = page.getByRole("row", { name: id });
    await row.getByRole("button", { name: action }).click();
    await page.getByRole("dialog").getByRole("button", { name: action }).click();
    await expect(row).toHaveCount(0);
  }
  await expect(page.getByText("The trash is empty")).toBeVisible();
  expect(await api.get(`/v1/tenants/${tenant}/contacts`)).toMatchObject({ items: [{ id: "dana" }] });
});

test("an operator sees why a tenant cannot be restored", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  await api.delete(`/v1/tenants/${tenant}`);
  await api.put(`/v1/tenants/${tenant}`, { domain: `new.${tenant}.example` });
  await logIn("operator", { path: "/trash" });
  await page.getByRole("row", { name: tenant }).getByRole("button", { name: "Restore" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Restore" }).click();
  await expect(page.getByRole("dialog")).toContainText(`${tenant} already exists`);
});

test("a frozen tenant's administrator sees the freeze on any page", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/trash` });
  await api.post(`/v1/tenants/${tenant}/standing/freeze`, {});
  await page.reload();
  await expect(page.getByText("The account is frozen")).toBeVisible();
});
