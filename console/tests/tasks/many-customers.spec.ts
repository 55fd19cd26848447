import type { Page } from "@playwright/test";
import { type Schemas, choose, expect, openPage, openTab, phoneText, test, unique } from "../fixtures.ts";
import { api, makeTenant } from "../support/cluster.ts";
import { inspect, shot } from "../support/shot.ts";

const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true }).last();

/** Customers on a plan of $10, whose names start with `name`. The plan `name-plus` costs $15. */
async function makeCustomers(count: number) {
  const name = unique("many");
  await api.put(`/v1/rate-decks/${name}`, { currency: "USD", rates: [{ prefix: "+1", per_minute: "0.01" }] });
  await api.put(`/v1/plans/${name}`, { currency: "USD", monthly: "10.00" });
  await api.put(`/v1/plans/${name}-plus`, { currency: "USD", monthly: "15.00" });
  const account = { rate_deck: name, balance: "50.00", plans: [name] };
  const tenants = Array.from({ length: count }, (_, index) => `${name}-${index}`);
  for (const tenant of tenants) await makeTenant({ name: tenant, account });
  return { name, tenants };
}

test("an operator changes two customers at once, and undoes it", async ({ page, logIn }) => {
  const { name, tenants } = await makeCustomers(3);
  const settings = () => Promise.all(tenants.map((tenant) => api.get<Schemas["Tenant"]>(`/v1/tenants/${tenant}`)));
  const terms = async () => (await settings()).map(({ account, limits }) => [account?.plans?.join(), limits?.calls]);
  const before = await terms();
  await logIn("operator", { path: `/customers?q=${name}` });
  await page.getByRole("checkbox", { name: "Select this page" }).check();
  await page.getByRole("checkbox", { name: `Select ${tenants[2]}` }).uncheck();
  await inspect(page, "selection");
  await button(page, "Change 2 customers").click();
  const dialog = page.getByRole("dialog");
  await button(page, "Preview changes").click();
  await expect(dialog).toContainText("Choose plans, a rate deck or a limit to change.");
  await choose(dialog, "Plans", /Replace all plans/);
  await choose(dialog, "New plans", `${name}-plus`);
  await dialog.getByRole("heading").click();
  await button(page, "Change a limit").click();
  await choose(dialog, "Limit", /Concurrent calls/);
  await dialog.getByRole("textbox", { name: "Value" }).fill("30");
  await shot(page, "change-form");
  await button(page, "Preview changes").click();
  await expect(dialog.getByRole("row", { name: tenants[0] })).toContainText(/\$10\.00 a month.*\$15\.00 a month/);
  await inspect(page, "change-preview");
  expect(await terms()).toEqual(before);

  await dialog.getByRole("button", { name: "Change 2 customers" }).click();
  await expect(page.getByRole("row", { name: "Applied" })).toHaveCount(2);
  expect(await terms()).toEqual([[`${name}-plus`, 30], [`${name}-plus`, 30], before[2]]);
  await inspect(page, "change");
  await page.getByRole("navigation", { name: "Breadcrumbs" }).getByRole("link").click();
  await page.getByRole("row", { name: `${name}-plus` }).getByRole("button", { name: "Undo" }).click();
  await dialog.getByRole("button", { name: "Undo" }).click();
  await expect(page.getByRole("row", { name: `${name}-plus` })).toContainText("Undone");
  expect(await terms()).toEqual(before);
  await inspect(page, "changes");
});

test("a customer sees a change that starts later", async ({ page, logIn }) => {
  const { name, tenants } = await makeCustomers(1);
  const year = new Date().getFullYear() + 1;
  await logIn("operator", { path: `/customers?q=${name}` });
  await page.getByRole("checkbox", { name: `Select ${tenants[0]}` }).check();
  await button(page, "Change 1 customer").click();
  const dialog = page.getByRole("dialog");
  await button(page, "Change a limit").click();
  await choose(dialog, "Limit", /Spend limit per day/);
  await dialog.getByRole("textbox", { name: "Value" }).fill("50");
  await dialog.getByLabel("First day").fill(`${year}-01-01`);
  await dialog.getByRole("textbox", { name: "Message" }).fill("It guards against fraud.");
  await button(page, "Preview changes").click();
  await dialog.getByRole("button", { name: "Change 1 customer" }).click();
  await expect(page.getByRole("row", { name: tenants[0] }).filter({ hasText: "Scheduled" })).toBeVisible();

  await logIn("tenant_admin", { tenant: tenants[0], path: `/t/${tenants[0]}/billing` });
  const notice = `From Jan 1, ${year}, your terms change. Spend limit per day: $50.00. It guards against fraud.`;
  await expect(page.getByText(notice)).toBeVisible();
  await inspect(page, "coming-change");
});

test("an operator announces maintenance, and a user dismisses its banner", async ({ page, logIn }) => {
  const [tenant, title, year] = [await makeTenant(), unique("Upgrade"), new Date().getFullYear() + 1];
  await logIn("operator");
  await openPage(page, "Announcements");
  await button(page, "Announce maintenance").click();
  const dialog = page.getByRole("dialog");
  await dialog.getByRole("textbox", { name: "Title" }).fill(title);
  await dialog.getByRole("textbox", { name: "Text" }).fill("Calls may be interrupted.");
  await dialog.getByLabel("Starts").fill(`${year}-04-02T02:00`);
  await dialog.getByLabel("Ends").fill(`${year}-04-02T04:00`);
  await choose(dialog, "Customers", tenant);
  await dialog.getByRole("heading").click();
  await shot(page, "announce");
  await button(page, "Announce").click();
  await expect(page.getByRole("row", { name: title })).toContainText("Planned");
  await inspect(page, "announcements");

  await logIn("user", { tenant, extension: "101" });
  const banner = page.getByRole("status", { name: title });
  await expect(banner).toContainText(/Apr 2.*2:00.*4:00.*Calls may be interrupted/s);
  await page.setViewportSize({ width: 390, height: 800 });
  await inspect(page, "banner-phone");
  await banner.getByRole("button", { name: "Dismiss" }).click();
  const loaded = page.waitForResponse("**/v1/banners");
  await page.reload();
  await loaded;
  await expect(page.getByRole("heading", { level: 1 })).toBeVisible();
  await expect(banner).toHaveCount(0);
});

test("an operator assigns a block of numbers", async ({ page, logIn }) => {
  const [tenant, stem] = [await makeTenant(), `+3545${String(Math.random()).slice(2, 6)}`];
  await logIn("operator", { path: `/t/${tenant}/numbers` });
  await button(page, "Assign a block").click();
  const dialog = page.getByRole("dialog");
  await dialog.getByRole("textbox", { name: "First number" }).fill(`${stem}00`);
  await dialog.getByRole("textbox", { name: "Last number" }).fill(`${stem}19`);
  await choose(dialog, "Destination", /Ann/);
  await shot(page, "block");
  await button(page, "Assign 20 numbers").click();
  await expect(page.getByRole("row", { name: phoneText(`${stem}19`) })).toContainText("101");
  await expect(page.getByText("20 results")).toBeVisible();
});

test("an operator adds a PBX with its block, after a refusal", async ({ page, logIn }) => {
  const [tenant, other, stem] = [await makeTenant(), await makeTenant(), `+3545${String(Math.random()).slice(2, 6)}`];
  await api.put(`/v1/tenants/${other}/numbers/${stem}15`, { to: { extension: "101" } });
  await logIn("operator", { path: `/t/${tenant}/extensions` });
  await inspect(page, "extensions");
  await button(page, "Add PBX").click();
  const dialog = page.getByRole("dialog");
  const fill = (name: string, text: string) => dialog.getByRole("textbox", { name }).fill(text);
  await fill("Extension number", "900");
  await fill("Channels", "30");
  await fill("First number", `${stem}00`);
  await fill("Last number", `${stem}19`);
  await button(page, "Create PBX with 20 numbers").click();
  await expect(dialog).toContainText("The PBX is saved as extension 900, but has no numbers yet.");
  await expect(dialog).toContainText(`${stem}15`);
  await shot(page, "pbx-refused");
  await fill("Last number", `${stem}09`);
  await button(page, "Save PBX with 10 numbers").click();
  await expect(page.getByRole("dialog", { name: "Extension 900 is ready" })).toContainText("SIP password");
  expect(await api.get(`/v1/tenants/${tenant}/extensions/900`)).toMatchObject({ pbx: { channels: 30 } });
  expect(await api.get(`/v1/tenants/${tenant}/numbers/${stem}09`)).toMatchObject({ to: { extension: "900" } });
});

test("the reports show a customer's margin, and the recurring revenue", async ({ page, logIn }) => {
  const { tenants } = await makeCustomers(1);
  await logIn("operator");
  await openTab(page, "Reports", "Margin by customer");
  await expect(page.getByRole("row", { name: tenants[0] })).toContainText("$10.00");
  await inspect(page, "margins");
  await openTab(page, "Reports", "Recurring revenue");
  await expect(page.getByRole("group", { name: "Monthly fees (USD)" })).toContainText(/\$\d/);
  await inspect(page, "recurring-revenue");
  await openTab(page, "Reports", "Lost customers");
  await expect(page.getByText("The customers that have left")).toBeVisible();
  await inspect(page, "lost-customers");
});
