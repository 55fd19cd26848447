// Night modes, holiday lists and routing by caller, without the flow editor.

import type { Locator, Page } from "@playwright/test";
import { type Schemas, choose, expect, openPage, test } from "../fixtures";

type Flow = Schemas["Callflow"];

const click = (scope: Page | Locator, name: string) => scope.getByRole("button", { name, exact: true }).click();
const field = (scope: Page | Locator, name: string) => scope.getByRole("textbox", { name }).first();

test("gives a schedule a holiday list and a night mode", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const [at, dialog] = [`/v1/tenants/${tenant}`, page.getByRole("dialog")];
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/hours` });
  await page.getByRole("link", { name: "Add schedule" }).click();
  await field(page, "Name").fill("Office");
  await choose(page, "Extension", "Ben");

  await click(page, "New holiday list");
  await field(dialog, "Name").fill("Bank holidays");
  await choose(dialog, "Public holidays of", "United Kingdom");
  await choose(dialog, "Region", "England");
  await expect(dialog.getByRole("checkbox", { name: "Easter Monday" })).toBeChecked();
  await dialog.getByRole("checkbox", { name: "Good Friday" }).uncheck();
  await click(dialog, "Add closed days");
  await field(dialog, "Occasion").fill("Training");
  await choose(dialog, "Repeats", "On a weekday of a month");
  await choose(dialog, "Which one", "Fourth");
  await choose(dialog, "Weekday", "Thursday");
  await choose(dialog, /^Month/, "November");
  await field(dialog, "Number of days").fill("2");
  await click(dialog, "Save");
  await expect(dialog).toBeHidden();
  expect(await api.get(`${at}/holiday-lists/bank-holidays`)).toMatchObject({
    ...{ country: "GB", region: "ENG", except: ["Good Friday"] },
    days: [{ name: "Training", date: "fourth Thursday of November", until: "fourth Thursday of November +1" }],
  });

  await click(page, "Add night mode");
  await expect(field(dialog, "Feature code")).toHaveValue("*281");
  await click(dialog, "Save");
  await expect(dialog).toBeHidden();
  await click(page, "Create schedule");
  await expect(page.getByRole("heading", { name: "Office" })).toBeVisible();
  expect(await api.get<Flow>(`${at}/flows/office`)).toMatchObject({
    start: "night",
    steps: {
      night: { night_mode: { name: "night-mode" }, then: { active: "closed", inactive: "hours" } },
      hours: { schedule: { holiday_lists: ["bank-holidays"] }, then: { open: "open", closed: "closed" } },
    },
  });

  await choose(page, "While it is on", "Send to voicemail");
  await choose(page, "Mailbox", "Ben");
  await click(page, "Save");
  await expect
    .poll(async () => (await api.get<Flow>(`${at}/flows/office`)).steps)
    .toMatchObject({
      night: { then: { active: "active" } },
      active: { voicemail: { of: "102" } },
      closed: { play: {} },
    });
});

test("a state's own holidays are open until they are ticked", async ({ page, api, makeTenant, logIn }) => {
  const [tenant, dialog] = [await makeTenant(), page.getByRole("dialog")];
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/hours` });
  await page.getByRole("link", { name: "Add schedule" }).click();
  await click(page, "New holiday list");
  await field(dialog, "Name").fill("Texas");
  await choose(dialog, "Public holidays of", "United States");
  await choose(dialog, "Region", "Texas");
  await expect(dialog.getByRole("checkbox", { name: "Texas Independence Day" })).not.toBeChecked();
  await expect(dialog.getByRole("checkbox", { name: "Labor Day" })).toBeChecked();
  await dialog.getByRole("checkbox", { name: "Friday After Thanksgiving" }).check();
  await click(dialog, "Save");
  await expect(dialog).toBeHidden();
  const saved = await api.get<Schemas["HolidayList"]>(`/v1/tenants/${tenant}/holiday-lists/texas`);
  expect([saved.include, saved.except ?? []]).toEqual([["Friday After Thanksgiving"], []]);
});

test("switches a night mode on Reception, with an end", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const url = `/v1/tenants/${tenant}/night-modes/main`;
  await api.put(url, { display_name: "Close early", code: "*281" });
  await logIn("supervisor", { tenant, path: `/t/${tenant}/reception` });
  const buttons = page.getByRole("group", { name: "Close early" });
  await click(buttons, "Set an end");
  await page.getByLabel("Switch off at").fill("2099-01-02T07:00");
  await click(page.getByRole("dialog"), "Switch on");
  await expect(buttons).toContainText(/On until .*2099/);
  await click(buttons, "Switch off");
  await expect.poll(() => api.get(url)).toMatchObject({ active: false, until: null });
});

test("a user switches a night mode on a mobile's screen", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const url = `/v1/tenants/${tenant}/night-modes/snow`;
  await api.put(url, { display_name: "Snow day", extensions: ["101"] });
  await logIn("user", { tenant, extension: "101", path: `/t/${tenant}/reception` });
  await page.setViewportSize({ width: 390, height: 844 });
  const buttons = page.getByRole("group", { name: "Snow day" });
  await expect(buttons).toBeInViewport({ ratio: 1 });
  await click(buttons, "Switch on");
  await expect.poll(() => api.get(url)).toMatchObject({ active: true });
});

test("routes callers by their numbers, and renames a group", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const url = `/v1/tenants/${tenant}/flows/main-line`;
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}` });
  await openPage(page, "Routing by caller");
  await page.getByRole("link", { name: "Add caller routing" }).click();
  await field(page, "Name").fill("Main line");
  await field(page, "Name of the group").fill("France");
  await page.getByRole("combobox", { name: "Callers" }).or(field(page, "Callers")).fill("+33*");
  await page.keyboard.press("Enter");
  await choose(page, "Extension", "Ben");
  await choose(page, "When anybody else calls", /^Hang up$/);
  await click(page, "Create caller routing");
  await expect(page.getByRole("heading", { name: "Main line" })).toBeVisible();
  await field(page, "Name of the group").fill("Paris");
  await click(page, "Save");
  await expect
    .poll(async () => (await api.get<Flow>(url)).steps)
    .toEqual({
      caller: { caller: { groups: { Paris: ["+33*"] } }, then: { Paris: "France" } },
      France: { dial: expect.objectContaining({ to: ["102"] }) },
    });
});
