import { choose, expect, openPage, test } from "../fixtures.ts";

test("makes a menu with dial-by-name and direct dialling", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/extensions` });
  await openPage(page, "IVR menus");
  await page.getByRole("link", { name: "Add menu" }).click();
  await page.getByRole("textbox", { name: "Name", exact: true }).fill("main");
  await choose(page, "Greeting", "Welcome menu");
  await page.getByRole("switch", { name: "Callers can dial an extension" }).check();
  await page.getByRole("button", { name: "Remove key 1" }).click();
  await choose(page, "Add a choice", "*");
  await choose(page, "When the caller presses *", "Dial by name");
  await page.getByRole("button", { name: "Create menu" }).click();
  await expect(page.getByText("Menu saved")).toBeVisible();
  expect(await api.get(`/v1/tenants/${tenant}/flows/main`)).toMatchObject({
    steps: {
      menu: { menu: { prompt: "welcome", direct_dial: true }, then: { "*": "key-star" } },
      "key-star": { directory: {} },
    },
  });
});
