// A school's settings: bells, a lockdown message, repeating calls and quiet hours.

import type { Locator, Page } from "@playwright/test";
import { type Schemas, choose, expect, openPage, test } from "../fixtures.ts";
import { inspect } from "../support/shot.ts";
import { toneFile } from "../support/tones.ts";

const AUDIO = new Blob([new Uint8Array(toneFile("audio", 600, 1).buffer)], { type: "audio/wav" });

const click = (scope: Page | Locator, name: string): Promise<void> =>
  scope.getByRole("button", { name, exact: true }).click();

test("a secretary sets bells and a lockdown message", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant({ timezone: "Europe/London" });
  const [at, dialog] = [`/v1/tenants/${tenant}`, page.getByRole("dialog")];
  const bells = async (): Promise<unknown> => (await api.get<Schemas["List_Appointment"]>(`${at}/appointments`)).items;
  await api.put(`${at}/rooms/school`, { pages: true, calls: ["101", "102"] });
  await api.put(`${at}/numbers/803`, { to: { room: "school" } });
  await api.put(`${at}/objects/lockdown`, AUDIO);
  await api.put(`${at}/holiday-lists/england`, { country: "GB" });
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/paging-groups/school` });
  await click(page, "Add bell");
  await click(dialog, "Use a standard chime");
  await expect(dialog.getByRole("combobox", { name: "Audio" })).toHaveValue("chime");
  await click(dialog, "Save");
  await expect(dialog).toContainText("Choose at least one day and one time.");
  await dialog.getByLabel("Time 1", { exact: true }).fill("08:55");
  await click(dialog, "Add a time");
  await dialog.getByLabel("Time 2", { exact: true }).fill("15:15");
  await choose(dialog, "Holiday lists", "england");
  await dialog.getByLabel("Holiday", { exact: true }).fill("2030-06-03");
  await inspect(page, "bell");
  await click(dialog, "Save");
  const row = page.getByRole("row", { name: "Mon–Fri 08:55, 15:15" });
  await expect(row).toContainText(/chime.*(8:55|3:15)/);
  const repeats = { times: ["Mon-Fri 08:55", "Mon-Fri 15:15"], holidays: ["2030-06-03"], holiday_lists: ["england"] };
  expect(await bells()).toMatchObject([{ calls: "803", by: "101", to: { play: "chime" }, repeats }]);

  await page.getByRole("switch", { name: "Play a recorded message" }).check();
  await choose(page, "Message", "lockdown");
  await page.getByRole("switch", { name: "Emergency page" }).check();
  await click(page, "Save");
  await expect.poll(() => api.get(`${at}/rooms/school`)).toMatchObject({ plays: "lockdown", emergency: true });
  await inspect(page, "paging-group");
  await click(row, "Edit");
  await click(dialog, "Remove time 1");
  await click(dialog, "Save");
  await expect.poll(bells).toMatchObject([{ repeats: { ...repeats, times: ["Mon-Fri 15:15"] } }]);

  await openPage(page, "Paging groups");
  await expect(page.getByRole("row", { name: "school" })).toContainText("Emergency page");
  await inspect(page, "paging-groups");
  await page.getByRole("link", { name: "school" }).click();
  await page.getByRole("switch", { name: "Play a recorded message" }).uncheck();
  await click(page, "Save");
  await expect.poll(() => api.get(`${at}/rooms/school`)).not.toHaveProperty("plays");
  await click(page.getByRole("region", { name: "Bells" }), "Delete");
  await click(dialog, "Delete");
  await expect.poll(bells).toEqual([]);
});

test("a scheduled call repeats, and then is placed once", async ({ page, api, makeTenant, logIn }) => {
  const [tenant, dialog] = [await makeTenant(), page.getByRole("dialog")];
  await api.put(`/v1/tenants/${tenant}/objects/reminder`, AUDIO);
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/scheduled-calls` });
  await click(page, "Schedule a call");
  await dialog.getByLabel("Number to call").fill("102");
  await choose(dialog, "On answer", "Play a recording");
  await choose(dialog, "Audio", "reminder");
  await dialog.getByRole("switch", { name: "Repeat every week" }).check();
  await dialog.getByLabel("Time 1", { exact: true }).fill("06:30");
  await inspect(page, "repeating-call");
  await click(dialog, "Schedule");
  await expect(page.getByRole("row", { name: "102" })).toContainText(/Mon–Fri 06:30.*Next: .*6:30.*reminder/);
  await click(page, "Edit");
  await dialog.getByRole("switch", { name: "Repeat every week" }).uncheck();
  await dialog.getByLabel("Time").fill(new Date(Date.now() + 86_400_000).toISOString().slice(0, 16));
  await click(dialog, "Schedule");
  await expect(dialog).toBeHidden();
  const { items } = await api.get<Schemas["List_Appointment"]>(`/v1/tenants/${tenant}/appointments`);
  expect(items.map(({ repeats }) => repeats ?? null)).toEqual([null]);
});

test("an administrator gives quiet hours to several extensions", async ({ page, api, makeTenant, logIn }) => {
  const [tenant, dialog] = [await makeTenant(), page.getByRole("dialog")];
  const section = page.getByRole("region", { name: "Quiet hours" });
  const quietOf = async (number: string): Promise<unknown> =>
    (await api.get<Schemas["Reach"]>(`/v1/tenants/${tenant}/reach/${number}`)).quiet_hours ?? null;
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/call-handling?extension=101` });
  await click(section, "Add hours");
  await section.getByLabel("Until").fill("12:00");
  await section.getByRole("switch", { name: "Colleagues still ring through" }).check();
  await click(page, "Save");
  const quiet = { hours: { open: ["Mon-Fri 09:00-12:00"] }, except_internal: true };
  await expect.poll(() => quietOf("101")).toMatchObject(quiet);
  await inspect(page, "quiet-hours");
  await click(section, "Give to several extensions");
  await dialog.getByLabel("Extensions").fill("101-102");
  await inspect(page, "quiet-hours-for-several");
  await click(dialog, "Change 2 extensions");
  await expect.poll(() => quietOf("102")).toMatchObject(quiet);

  await click(section, "Give to several extensions");
  await dialog.getByLabel("Extensions").fill("101");
  await click(dialog, "Remove these hours");
  await click(dialog, "Change 1 extension");
  await expect.poll(() => quietOf("101")).toBeNull();

  await logIn("user", { tenant, extension: "102", path: `/t/${tenant}/call-handling` });
  await expect(section.getByLabel("Until")).toHaveValue("12:00");
  await inspect(page, "quiet-hours-of-a-user");
  await click(section, "Remove these hours");
  await click(page, "Save");
  await expect.poll(() => quietOf("102")).toBeNull();
});
