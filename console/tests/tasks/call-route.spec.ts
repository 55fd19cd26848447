// Edits a number's route where it is drawn.

import type { Locator, Page } from "@playwright/test";
import { choose, expect, test } from "../fixtures.ts";
import { api, makeTenant } from "../support/cluster.ts";
import { pageFaults, settled } from "../support/inspect.ts";

const STEPS = {
  hours: { schedule: { open: ["Mon-Fri 09:00-17:00"] }, then: { open: "menu", closed: "box" } },
  menu: { menu: { prompt: "welcome" }, then: { "1": "sales", "2": "support", timeout: "box" } },
  sales: { dial: { ring_group: "sales" } },
  support: { queue: "support" },
  box: { voicemail: { of: "101" } },
};

const routeOf = (page: Page): Locator => page.getByRole("region", { name: "Where calls go" });

/** A tenant whose number 600 has each kind of part. */
async function makeRoute(): Promise<{ tenant: string; at: string; path: string }> {
  const tenant = await makeTenant();
  const at = `/v1/tenants/${tenant}`;
  await api.put(`${at}/ring-groups/sales`, { members: [{ to: "101" }] });
  await api.put(`${at}/queues/support`, { agents: ["102"] });
  await api.put(`${at}/flows/main`, { start: "hours", steps: STEPS });
  await api.put(`${at}/numbers/600`, { to: { flow: "main" } });
  return { tenant, at, path: `/t/${tenant}/numbers/600` };
}

async function edit(page: Page, what: string, change: (dialog: Locator) => Promise<unknown>): Promise<void> {
  await routeOf(page)
    .getByRole("button", { name: `Edit ${what}` })
    .click();
  const dialog = page.getByRole("dialog", { name: `Edit ${what}` });
  await change(dialog);
  await settled(page);
  expect(await pageFaults(page)).toEqual([]);
  await dialog.getByRole("button", { name: "Save", exact: true }).click();
  await expect(dialog).toBeHidden();
}

test("an administrator changes the hours, the menu, the group and the queue of a number", async ({ page, logIn }) => {
  const { tenant, at, path } = await makeRoute();
  await logIn("tenant_admin", { tenant, path });
  await edit(page, "business hours main", (dialog) => dialog.getByLabel("Closes at").fill("18:30"));
  await expect(routeOf(page)).toContainText("09:00–18:30");
  await edit(page, "IVR menu main", (dialog) => choose(dialog, "If the caller makes no choice", "Dial by name"));
  await edit(page, "ring group sales", (dialog) => dialog.getByLabel("Ignore call forwarding").press("Space"));
  await edit(page, "queue support", (dialog) => dialog.getByLabel("Offer callbacks").press("Space"));

  await expect(page).toHaveURL(path);
  const hours = { ...STEPS.hours, schedule: { open: ["Mon-Fri 09:00-18:30"] } };
  const menu = { then: { ...STEPS.menu.then, timeout: "timeout" } };
  expect(await api.get(`${at}/flows/main`)).toMatchObject({
    steps: { ...STEPS, hours, menu, timeout: { directory: {} } },
  });
  expect(await api.get(`${at}/ring-groups/sales`)).toMatchObject({ ignore_forwarding: true });
  expect(await api.get(`${at}/queues/support`)).toMatchObject({ calls_back: true });
});

test("Escape closes the dialog unless it has changes, and Cancel discards them", async ({ page, logIn }) => {
  const { tenant, path } = await makeRoute();
  await logIn("tenant_admin", { tenant, path });
  const [open, dialog] = [routeOf(page).getByRole("button", { name: "Edit business hours" }), page.getByRole("dialog")];
  await open.click();
  await dialog.getByLabel("Closes at").fill("18:30");
  await page.keyboard.press("Escape");
  await dialog.getByRole("button", { name: "Cancel" }).click();
  await expect(dialog).toBeHidden();
  await open.click();
  await expect(dialog.getByLabel("Closes at")).toHaveValue("17:00");
  await dialog.getByLabel("Closes at").press("Escape");
  await expect(dialog).toBeHidden();
});

test("a role gets only the buttons for what it may change", async ({ page, logIn }) => {
  const { path } = await makeRoute();
  const buttons = routeOf(page).getByRole("button", { name: /^Edit / });
  await logIn("support", { path });
  await expect(buttons).toHaveText(["Edit ring group sales", "Edit queue support"]);
  await logIn("viewer", { path });
  await expect(routeOf(page)).toContainText("09:00–17:00");
  await expect(buttons).toHaveCount(0);
});
