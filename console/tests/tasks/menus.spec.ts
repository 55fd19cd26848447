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

test("lists and edits the menus that follow other steps", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const url = `/v1/tenants/${tenant}/flows/main`;
  const steps = {
    hours: { schedule: { open: ["Mon-Fri 09:00-17:00"] }, then: { open: "top", closed: "box" } },
    top: { menu: { prompt: "welcome" }, then: { "1": "box", "2": "sales" } },
    sales: { menu: { prompt: "welcome" }, then: { "3": "box" } },
    box: { voicemail: { of: "101" } },
  };
  await api.put(url, { start: "hours", steps });
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/menus` });
  await expect(page.getByRole("row", { name: "main" })).toContainText("1: Voicemail of 101");
  await page.getByRole("link", { name: "main", exact: true }).click();
  await expect(page.getByRole("note")).toContainText("one step of a call flow");
  await choose(page, "IVR menu", "sales");
  await choose(page, "When the caller presses 3", "Dial by name");
  await page.getByRole("button", { name: "Save", exact: true }).click();
  await expect(page.getByText("Menu saved")).toBeVisible();
  expect(await api.get(url)).toMatchObject({
    start: "hours",
    steps: { ...steps, sales: { then: { "3": "key-3" } }, "key-3": { directory: {} } },
  });
});
