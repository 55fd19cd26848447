// Adding people by form and by import, and display names.

import type { Page } from "@playwright/test";
import { expect, openPage, test, unique } from "../fixtures.ts";
import { api, makeTenant } from "../support/cluster.ts";

const field = (page: Page, name: string) => page.getByRole("textbox", { name, exact: true });
const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true }).last();

async function preview(page: Page, rows: string[], header = "Ext.;Name;E-mail"): Promise<void> {
  const buffer = Buffer.from([header, ...rows].join("\r\n"));
  const file = { name: `${unique("staff")}.csv`, mimeType: "text/csv", buffer };
  await page.locator("input[type=file]").setInputFiles(file);
  await button(page, "Preview").click();
}

/** A tenant whose two extensions use up its plan, so that each further one costs £3. */
async function makePayingTenant(): Promise<string> {
  const [name, currency] = [unique("team"), "GBP"];
  await api.put(`/v1/rate-decks/${name}`, { currency });
  await api.put(`/v1/plans/${name}`, { currency, monthly: "20", included_extensions: 2, per_extension: "3" });
  return makeTenant({ currency, account: { rate_deck: name, plans: [name] } });
}

test("one form adds a person with extension, voicemail and login", async ({ page, api, makeTenant, logIn }) => {
  const [tenant, email] = [await makeTenant(), `${unique("priya")}@example.com`];
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/extensions` });
  await button(page, "Add person").click();
  await field(page, "Name").fill("Priya Shah");
  await field(page, "Extension number").fill("231");
  await field(page, "E-mail address").fill(email);
  await expect(page.getByRole("group", { name: "Price" })).toHaveCount(0);
  await page.getByRole("dialog").getByRole("button", { name: "Add person" }).click();
  await expect(page.getByText("Extension 231 is ready, with voicemail.")).toBeVisible();
  expect(await api.get(`/v1/tenants/${tenant}/users/${email}`)).toMatchObject({ extension: "231" });
});

test("the form and the import show the new monthly total first", async ({ page, logIn }) => {
  const [tenant, price] = [await makePayingTenant(), page.getByRole("group", { name: "Price" })];
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/extensions` });
  await button(page, "Add person").click();
  await expect(price).toContainText(/Monthly total now£20\.00New monthly total£23\.00/);
  await button(page, "Cancel").click();

  await page.getByRole("link", { name: "Import people" }).click();
  await preview(page, ["101;Ann;", "301;Kitchen;", "302;Hall;"]);
  await expect(price).toContainText("New monthly total£26.00");
});

test("a quote that fails does not block adding a person", async ({ page, logIn }) => {
  const tenant = await makePayingTenant();
  await page.route("**/quote", (route) => route.fulfill({ status: 503, json: {} }));
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/extensions` });
  await button(page, "Add person").click();
  await expect(page.getByText("The price could not be loaded.")).toBeVisible();
  await field(page, "Name").fill("Priya Shah");
  await field(page, "E-mail address").fill(`${unique("priya")}@example.com`);
  await page.getByRole("dialog").getByRole("button", { name: "Add person" }).click();
  await expect(page.getByText("is ready, with voicemail.")).toBeVisible();
});

test("an import names each bad row, and shows a preview", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/extensions` });
  await page.getByRole("link", { name: "Import people" }).click();
  const good = `301;Jörg Müller;${unique("jorg")}@example.com`;
  await preview(page, [good, "301;Twin;", "302;Zoé;nowhere"]);
  await expect(page.getByText('Line 3: the extension "301" is also in an earlier row')).toBeVisible();
  await expect(page.getByText('Line 4: the e-mail address "nowhere" is not valid')).toBeVisible();

  await preview(page, [good, "302;Kitchen;"]);
  await button(page, "Import 2 people").click();
  await expect(page.getByRole("heading", { name: "Imported 2 people" })).toBeVisible();
  expect(await api.get(`/v1/tenants/${tenant}/extensions/301`)).toMatchObject({ name: "Jörg Müller" });
});

test("an import asks about people who have left", async ({ page, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/extensions` });
  await page.getByRole("link", { name: "Import people" }).click();
  await preview(page, ["301;Ann Lee;Active", "302;Bob Ray;Left"], "Ext.;Name;Status");
  await expect(page.getByText("could change who is imported")).toBeVisible();
  await field(page, "Rows to leave out").fill("Status:Left");
  await button(page, "Preview").click();
  await expect(button(page, "Import 1 person")).toBeVisible();
});

test("an administrator renames the company, and the header shows the name", async ({ page, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}` });
  await openPage(page, "Account settings");
  await button(page, "Rename").click();
  await field(page, "Name").fill("Müller & Söhne Dental Ltd");
  await button(page, "Save").click();
  await expect(page.getByRole("dialog")).toBeHidden();
  await expect(page.getByRole("banner")).toContainText("Müller & Söhne Dental Ltd");
});

test("lists, refusals and confirmations show display names", async ({ page, api, makeTenant, logIn }) => {
  const name = unique("Söhne Dental");
  const tenant = await makeTenant({ display_name: name });
  const [at, dialog] = [`/v1/tenants/${tenant}`, page.getByRole("dialog")];
  await api.put(`${at}/queues/desk`, { display_name: "Front Desk", agents: ["101"] });
  await api.put(`${at}/flows/main`, { display_name: "Main Line", start: "wait", steps: { wait: { queue: "desk" } } });
  await logIn("operator", { path: `/t/${tenant}/wallboard` });
  await expect(page.getByRole("row", { name: "Ann" })).toContainText("101 · Front Desk");

  await page.goto(`/t/${tenant}/queues/desk`);
  await button(page, "Delete").click();
  await dialog.getByRole("button", { name: "Delete" }).click();
  await expect(dialog).toContainText("still used by call flow Main Line");

  await page.goto(`/t/${tenant}/settings`);
  await button(page, "Delete customer").click();
  await expect(dialog.getByRole("heading")).toHaveText(`Delete ${name}?`);
  await field(page, "Type the customer's name").fill(name);
  await dialog.getByRole("button", { name: "Delete customer" }).click();
  await expect(page.getByText(`${name} deleted`)).toBeVisible();
});
