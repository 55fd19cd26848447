// The help desk's usual tickets. That about an invoice line needs sample data, and is in customers.spec.ts.

import type { Page } from "@playwright/test";
import { CONSOLE_URL, SIP_PASSWORD, type Schemas, choose, expect, openPage, unique } from "../fixtures.ts";
import { api } from "../support/cluster.ts";
import { type Practice, test } from "../support/practice.ts";
import { inspect } from "../support/shot.ts";
import { type Account, header, statusOf } from "../support/sipAgent.ts";

const [CALLER, MOBILE] = ["+447700900123", "+447700900101"];

const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true }).last();
const field = (page: Page, name: string) => page.getByRole("textbox", { name, exact: true });

async function annOf({ tenant }: Practice): Promise<Account> {
  await api.put(`/v1/tenants/${tenant}/extensions/201`, { name: "Ann", password: SIP_PASSWORD });
  return { number: "201", login: "201", domain: `${tenant}.example.com`, password: SIP_PASSWORD };
}

test("my phone does not ring", async ({ page, practice, logIn }) => {
  const account = await annOf(practice);
  await (await practice.plugIn(account)).register(0);
  await expect(practice.plugIn({ ...account, password: "mistyped" })).rejects.toThrow();
  expect(statusOf((await practice.carrier.call(practice.dids.main, CALLER)).message)).toBe(480);

  await logIn("support", { path: `/t/${practice.tenant}/extensions/201` });
  await page.getByRole("tab", { name: "Diagnosis" }).click();
  await expect(page.getByText("No phone is registered.")).toBeVisible();
  await expect(page.getByText("Its SIP password is wrong.")).toBeVisible();
  await expect(page.getByRole("region", { name: "Last ended registration" })).toContainText("The phone unregistered.");
  await expect(page.getByRole("region", { name: "Recent calls" })).toContainText("900123");
  await expect(button(page, "Remove person")).toBeHidden();
  await inspect(page, "diagnosis");
});

test("my phone does not ring for the group", async ({ page, practice, logIn }) => {
  const [{ tenant, carrier, dids }, account] = [practice, await annOf(practice)];
  const at = `/v1/tenants/${tenant}`;
  await api.put(`${at}/extensions/202`, { name: "Ben", password: SIP_PASSWORD, do_not_disturb: true });
  await api.put(`${at}/ring-groups/desk`, { members: [{ to: "201" }, { to: "202" }] });
  await api.put(`${at}/numbers/${dids.main}`, { to: { ring_group: "desk" } });
  const ann = await practice.plugIn(account);
  const [call] = await Promise.all([carrier.call(dids.main, CALLER), ann.answer()]);
  await carrier.hangUp(call);

  await logIn("support", { path: `/t/${tenant}/history` });
  await page.getByRole("row", { name: "900123" }).getByRole("link").first().click();
  await expect(page.getByRole("region", { name: "Timeline" }).getByText("Ben")).toHaveText([/not rung \(do not/]);
});

test("who changed this", async ({ page, practice, logIn }) => {
  const { tenant, carrier, dids } = practice;
  const ann = await practice.plugIn(await annOf(practice));
  await api.put(`/v1/tenants/${tenant}/extensions/202`, { password: SIP_PASSWORD });
  expect((await ann.call("*42202")).message).toMatch(/^SIP\/2.0 200/);
  await ann.receives("BYE");

  await logIn("support", { path: `/t/${tenant}/extensions/201` });
  await page.getByRole("tab", { name: "History" }).click();
  const change = page.getByRole("row", { name: "Phone of extension 201" });
  await expect(change).toContainText("None → 202");
  await change.getByRole("button", { name: "Undo" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Undo" }).click();
  await expect(page.getByText("Action undone")).toBeVisible();
  const [call] = await Promise.all([carrier.call(dids.main, CALLER), ann.answer()]);
  await carrier.hangUp(call);
});

test("somebody joins, and takes over from a leaver", async ({ page, practice, logIn }) => {
  const { tenant, dids } = practice;
  const [at, dialog] = [`/v1/tenants/${tenant}`, page.getByRole("dialog")];
  await annOf(practice);
  await api.put(`${at}/queues/help`, { display_name: "Help line", agents: ["201"] });
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/extensions` });
  await button(page, "Add person").click();
  await field(page, "Name").fill("Ben");
  await field(page, "Extension number").fill("202");
  await field(page, "E-mail address").fill(`${unique("ben")}@example.com`);
  await choose(dialog, "Queues", "Help line");
  await field(page, "Mobile number").fill("07700 900101");
  await inspect(page, "add-person");
  await button(page, "Add person").click();
  await button(page, "Done").click();
  expect(await api.get(`${at}/extensions/202`)).toMatchObject({ mobile: MOBILE });

  await page.goto(`/t/${tenant}/extensions/201`);
  await button(page, "Remove person").click();
  await expect(dialog).toContainText("Who takes over?");
  await choose(dialog, "Successor", "Ben");
  await expect(dialog.getByRole("row", { name: "Help line" })).toContainText("Changed");
  await inspect(page, "remove-person");
  await button(page, "Remove person").click();
  await expect(page.getByText("Person removed")).toBeVisible();
  expect(await api.get(`${at}/numbers/${dids.main}`)).toMatchObject({ to: { extension: "202" } });
  expect((await api.get<Schemas["Queue"]>(`${at}/queues/help`)).agents).toMatchObject([{ extension: "202" }]);
});

test("a user calls from the mobile, which dials an emergency number itself", async ({ page, practice, logIn }) => {
  const { tenant, carrier, dids } = practice;
  await logIn("user", { tenant, extension: "201" });
  await openPage(page, "Call handling");
  await field(page, "Mobile number").fill("07700 900101");
  await button(page, "Save").click();
  await expect(field(page, "Mobile number")).toHaveValue("+44 7700 900101");
  await expect(page.getByText("Call handling saved")).toBeVisible();
  await page.setViewportSize({ width: 390, height: 844 });
  await page.goto("/");
  const requested: string[] = [];
  page.on("request", (one) => one.method() === "POST" && requested.push(one.postDataJSON()?.to));

  await field(page, "Number to dial").fill("07700 900123");
  await inspect(page, "start");
  await button(page, "Call from my mobile").click();
  const mobile = await carrier.answer();
  expect(header(mobile.message, "To")).toContain(MOBILE);
  await mobile.audio.speaks(1);
  await carrier.press(mobile, "1");
  const callee = await carrier.answer();
  expect(header(callee.message, "To")).toContain(CALLER);
  expect(Object.values(dids)).toContain(/\+\d+/.exec(header(callee.message, "From"))?.[0]);
  await carrier.hangUp(callee);

  // The test notes the link, and keeps the browser from opening it.
  await page.evaluate("navigation.onnavigate = (one) => { one.preventDefault(); self.opened = one.destination.url }");
  await field(page, "Number to dial").fill("999");
  await button(page, "Call from my mobile").click();
  await expect.poll(() => page.evaluate("self.opened")).toBe("tel:999");
  expect(requested).toEqual(["07700900123"]);
});

test("a brand's host shows the brand before the login", async ({ page, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const url = `http://${tenant}.localhost`;
  await logIn("operator", { path: `/t/${tenant}/brand` });
  await field(page, "Brand name").fill("Bright Voice");
  await field(page, "Console URL").fill(url);
  await field(page, "Mail sender").fill(`help@${tenant}.example.com`);
  const [chooser] = await Promise.all([page.waitForEvent("filechooser"), button(page, "Upload icon").click()]);
  const svg = '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 2 2"><circle cx="1" cy="1" r="1"/></svg>';
  await chooser.setFiles({ name: "icon.svg", mimeType: "image/svg+xml", buffer: Buffer.from(svg) });
  await expect(button(page, "Remove icon")).toBeVisible();
  await inspect(page, "brand");
  await button(page, "Save").click();
  await expect(page.getByText("Branding saved")).toBeVisible();

  const isBranded = async () => {
    await expect(page).toHaveTitle(/ · Bright Voice$/);
    await expect(page.locator("link[rel=icon]")).toHaveAttribute("href", /^data:image\/svg/);
  };
  await logIn("user", { tenant, extension: "101" });
  await isBranded();
  await page.context().clearCookies();
  // This stands in for the DNS record that points the host at the node.
  await page.route(`${url}/**`, async (route) => {
    const { pathname, host } = new URL(route.request().url());
    await route.fulfill({ response: await route.fetch({ url: CONSOLE_URL + pathname, headers: { host } }) });
  });
  await page.goto(url);
  await isBranded();
  await inspect(page, "branded-login");
  await page.goto(`${url}/invited#reset=unused`);
  await isBranded();
  await page.unrouteAll({ behavior: "ignoreErrors" });
});

test.describe("in a German browser", () => {
  test.use({ locale: "de-DE" });

  test("the server's refusal is in German", async ({ page }) => {
    await page.goto("/");
    await page.getByRole("textbox", { name: "E-Mail" }).fill(`${unique("pat")}@example.com`);
    await page.locator("input[type=password]").fill("mistyped");
    await button(page, "Anmelden").click();
    await expect(page.getByText("Die Anmeldedaten sind falsch oder abgelaufen.")).toBeVisible();
  });
});
