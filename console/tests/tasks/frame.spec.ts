// The frame of all pages: login, the tenant in the URL, search, lists, drafts, branding and the API reference.

import type { Locator, Page } from "@playwright/test";
import { type Schemas, expect, makeUser, test, unique } from "../fixtures.ts";
import { pageFaults } from "../support/inspect.ts";
import { totp } from "../support/totp.ts";

const PASSWORD = "walnut-ladder-93";

const field = (page: Page, name: string) => page.getByRole("textbox", { name, exact: true });
const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true });
const heading = (page: Page) => page.getByRole("heading", { level: 1 });

async function submitLogin(page: Page, email: string, password: string) {
  await field(page, "E-mail address").fill(email);
  await field(page, "Password").fill(password);
  await button(page, "Log in").click();
}

async function chooseFromMenu(page: Page, item: string) {
  await button(page, "Account menu").click();
  await page.getByRole("menuitem", { name: item }).click();
}

test("a user logs in, turns on two-factor authentication, and then needs a code", async ({ page, makeTenant }) => {
  const { email } = await makeUser("user", { tenant: await makeTenant(), user: { password: PASSWORD } });
  await page.goto("/account");
  await expect(heading(page)).toHaveText("Log in");
  expect(await pageFaults(page)).toEqual([]);
  await submitLogin(page, email, "not-the-password");
  await expect(page.getByRole("alert")).toContainText("Wrong e-mail address");
  await submitLogin(page, email, PASSWORD);

  await button(page, "Set up").click();
  const secret = await field(page, "Setup key").inputValue();
  await field(page, "Your password").fill(PASSWORD);
  await field(page, "Authentication code").fill(totp(secret));
  await button(page, "Turn on").click();
  await expect(page.getByText("Two-factor authentication is on")).toBeVisible();
  const [recovery = ""] = (await page.getByRole("dialog").locator("pre").innerText()).split("\n");
  await button(page, "Done").click();
  await expect(page.getByText("You have 10 unused recovery codes.")).toBeVisible();
  await expect(button(page, "Set up")).toBeHidden();

  await chooseFromMenu(page, "Log out");
  await submitLogin(page, email, PASSWORD);
  await field(page, "Authentication code").fill(recovery);
  await button(page, "Log in").click();

  await chooseFromMenu(page, "Log out");
  await submitLogin(page, email, PASSWORD);
  await field(page, "Authentication code").fill(totp(secret, 1));
  await button(page, "Log in").click();
  await expect(button(page, "Account menu")).toBeVisible();
});

test("a user sets a first password and logs in with it", async ({ page, logIn, makeTenant }) => {
  const email = await logIn("user", { tenant: await makeTenant(), path: "/account" });
  await field(page, "New password").fill("short");
  await field(page, "Repeat password").fill("short");
  await button(page, "Change password").click();
  await expect(field(page, "New password")).toHaveAccessibleDescription(/New password has fewer than 10 characters/);
  await field(page, "New password").fill(PASSWORD);
  await field(page, "Repeat password").fill(PASSWORD);
  await button(page, "Change password").click();
  await submitLogin(page, email, PASSWORD);
  await expect(heading(page)).toHaveText("My account");
});

test("a user who forgot the password sets a new one by link", async ({ page, api, makeTenant }) => {
  const { email, url } = await makeUser("user", { tenant: await makeTenant() });
  await page.goto("/");
  await button(page, "Forgot your password?").click();
  await field(page, "E-mail address").fill(email);
  await button(page, "Request reset link").click();
  await expect(heading(page)).toHaveText("Reset link requested");

  // An invitation returns the same kind of link that the e-mail carries.
  const { link } = await api.post<Schemas["UserInvitationView"]>(`${url}/invitation`);
  await page.goto(`/${new URL(link).hash}`);
  await field(page, "New password").fill(PASSWORD);
  await field(page, "Repeat password").fill("something-else-1");
  await button(page, "Set password").click();
  await expect(page.getByText("The passwords do not match.")).toBeVisible();
  await field(page, "Repeat password").fill(PASSWORD);
  await button(page, "Set password").click();
  // The console logs the user in if the node's response names the user.
  await expect(button(page, "Log in").or(button(page, "Account menu"))).toBeVisible();
  if (await button(page, "Log in").isVisible()) await submitLogin(page, email, PASSWORD);
  await expect(button(page, "Account menu")).toBeVisible();
});

test("an invited user is logged in if the response names the user", async ({ page, api, makeTenant }) => {
  const { email, url } = await makeUser("user", { tenant: await makeTenant() });
  const { link } = await api.post<Schemas["UserInvitationView"]>(`${url}/invitation`);
  await page.route("**/password-reset/confirm", async (route) => {
    await route.fulfill({ response: await route.fetch(), headers: { "x-tandem-user": encodeURIComponent(email) } });
  });
  await page.goto(`/${new URL(link).hash}`);
  await field(page, "New password").fill(PASSWORD);
  await field(page, "Repeat password").fill(PASSWORD);
  await button(page, "Set password").click();
  await expect(button(page, "Account menu")).toBeVisible();
});

test("a reseller finds no page in a tenant that is not its customer", async ({ page, logIn, makeTenant }) => {
  await logIn("reseller", { tenant: await makeTenant(), path: `/t/${await makeTenant()}/extensions` });
  await expect(heading(page)).toHaveText("Page not found");
});

test("the chosen customer is in the header and the URL, and survives a reload", async ({ page, logIn, makeTenant }) => {
  const [first, second] = [await makeTenant(), await makeTenant()];
  await logIn("operator", { path: `/t/${first}/extensions` });
  await button(page, `Switch customer: ${first}`).click();
  await page.getByLabel("Find a customer").fill(second);
  await page.getByRole("option", { name: second }).click();
  await expect(page).toHaveURL(`/t/${second}/extensions`);
  await page.reload();
  await expect(button(page, `Switch customer: ${second}`)).toBeVisible();
});

test("the search box finds an extension by keyboard", async ({ page, api, logIn, makeTenant }) => {
  const [tenant, name] = [await makeTenant(), unique("Zoe")];
  await api.put(`/v1/tenants/${tenant}/extensions/230`, { name, password: PASSWORD });
  await logIn("operator", { path: "/account" });
  await page.keyboard.press("Control+k");
  await page.getByRole("combobox", { name: "Search everything" }).fill(name);
  await expect(page.getByRole("option", { name })).toBeVisible();
  await page.keyboard.press("Enter");
  await expect(page).toHaveURL(`/t/${tenant}/extensions/230`);
});

async function search(page: Page, text: string): Promise<Locator> {
  await button(page, "Search everything").click();
  await page.getByRole("combobox", { name: "Search everything" }).fill(text);
  return page.getByRole("listbox", { name: "Results" }).getByRole("option");
}

test("a question opens the form that answers it, if the role may open it", async ({ page, logIn, makeTenant }) => {
  const tenant = await makeTenant();
  await logIn("tenant_admin", { tenant });
  const results = await search(page, "How do I set up a hunt gruop?");
  await expect(results.first()).toContainText("Create a ring group");
  await expect(results.filter({ hasText: "Manual" })).toHaveCount(0);
  expect(await pageFaults(page)).toEqual([]);
  await page.keyboard.press("Enter");
  await expect(page).toHaveURL(`/t/${tenant}/ring-groups/~new`);
  await expect(heading(page)).toHaveText("New ring group");
  await (await search(page, "paging")).first().click();
  await expect(heading(page)).toHaveText("Paging groups");

  await logIn("user", { tenant, extension: "101" });
  await search(page, "hunt group or forwarding");
  await expect(results.filter({ hasText: "Forward calls" })).toBeVisible();
  await expect(results.filter({ hasText: "ring group" })).toHaveCount(0);
});

test("an operator's search opens the manual's section", async ({ page, context, logIn }) => {
  await context.route("**/manual/**", (route) => route.fulfill({ contentType: "text/html", body: "" }));
  await logIn("operator", { path: "/account" });
  const results = await search(page, "whisper");
  const opened = context.waitForEvent("page");
  await results.filter({ hasText: "Monitor, whisper or barge" }).click();
  await expect(await opened).toHaveURL(/\/manual\/guide\/queues\.html#supervisors$/);
});

test("a list pages, searches and exports beyond its first page", async ({ page, api, logIn, makeTenant }) => {
  const tenant = await makeTenant();
  const add = (n: number) =>
    api.put(`/v1/tenants/${tenant}/extensions/${n}`, { name: `Seat ${n}`, password: PASSWORD });
  await Promise.all(Array.from({ length: 60 }, (_, index) => add(200 + index)));
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/extensions` });
  await expect(page.getByText("50 of 62 results")).toBeVisible();
  await button(page, "Next").click();
  await expect(page.getByText("12 of 62 results")).toBeVisible();
  await page.getByRole("searchbox").fill("Seat 259");
  await page.reload();
  await expect(page.getByText("1 result", { exact: true })).toBeVisible();
  const download = page.waitForEvent("download");
  await button(page, "Export CSV").click();
  const csv = (await (await (await download).createReadStream()).toArray()).join("");
  expect(csv.trim().split("\n").slice(1)).toEqual([expect.stringContaining("Seat 259")]);
});

test("a form keeps its draft without secrets, and shows the server's error at the field", async ({ page, logIn }) => {
  await logIn("operator", { path: "/trunks/new" });
  const name = unique("draft");
  await field(page, "Name").fill(name);
  await field(page, "SIP proxy").fill("not a proxy");
  await field(page, "User name").fill("ann");
  await field(page, "Password").fill(PASSWORD);
  await page.getByRole("link", { name: "Rate decks" }).first().click();
  await button(page, "Leave page").click();
  await expect(heading(page)).toHaveText("Rate decks");
  expect(await page.evaluate(() => JSON.stringify(sessionStorage))).not.toContain(PASSWORD);
  await page.goBack();
  await expect(field(page, "Name")).toHaveValue(name);
  await field(page, "Password").fill(PASSWORD);
  await button(page, "Add trunk").click();
  await expect(field(page, "SIP proxy")).toHaveAttribute("aria-invalid", "true");
  await expect(field(page, "SIP proxy")).toBeFocused();
});

test("a reseller's customer sees the reseller's brand in readable colours", async ({
  page,
  api,
  logIn,
  makeTenant,
}) => {
  const rate_deck = unique("deck");
  await api.put(`/v1/rate-decks/${rate_deck}`, { currency: "USD" });
  const reseller = await makeTenant({ account: { rate_deck } });
  const tenant = await makeTenant({ account: { rate_deck }, reseller });
  await api.put(`/v1/tenants/${reseller}/brand`, { name: "Lemon Voice", color: "#ffee00" });
  await logIn("tenant_admin", { tenant, path: "/account" });
  await expect(page.getByRole("banner").getByRole("link", { name: "Lemon Voice" })).toBeVisible();
  await expect(button(page, "Change password")).toHaveCSS("background-color", /^rgb\(\d+, \d+, 0\)$/);
  expect(await pageFaults(page)).toEqual([]);
});

test("old, unknown and forbidden addresses lead somewhere", async ({ page, logIn, makeTenant }) => {
  const tenant = await makeTenant();
  await logIn("tenant_admin", { tenant, path: "/tenant/devices" });
  await expect(page).toHaveURL(`/t/${tenant}/phones`);
  for (const unknown of ["/no-such-page", "/t/another/extensions"]) {
    await page.goto(unknown);
    await expect(heading(page)).toHaveText("Page not found");
  }
  await page.goto("/trunks");
  await expect(heading(page)).toHaveText("No access");
});

test("the API reference needs no login, and has search and examples", async ({ page }) => {
  await page.goto("/v1/docs");
  await page.getByRole("searchbox", { name: "Search the API" }).fill("put extensions");
  await page.getByRole("link", { name: "PUT /v1/tenants/{tenant}/extensions/{key}" }).click();
  const operation = page.getByRole("region", { name: /Create or replace/ });
  await expect(operation).toContainText(/curl -X PUT '.*\/v1\/tenants\/acme\/extensions\/101'/);
  await expect(operation.getByText("speed_dials", { exact: true }).first()).toBeVisible();
  expect(await pageFaults(page)).toEqual([]);
});

test.describe("in a German browser", () => {
  test.use({ locale: "de-DE" });

  test("a customer reads German, and the browser remembers a choice of French", async ({ page, logIn, makeTenant }) => {
    const tenant = await makeTenant();
    await page.goto("/");
    await page.getByRole("combobox", { name: "Sprache" }).selectOption("English");
    await expect(page.getByRole("heading", { name: "Log in" })).toBeVisible();
    await logIn("tenant_admin", { tenant, path: `/t/${tenant}/extensions` });
    await page.getByRole("button", { name: "Account menu" }).click();
    await page.getByRole("menuitem", { name: "Français" }).click();
    await expect(page.getByText("2 résultats")).toBeVisible();
    await page.reload();
    await expect(page.getByRole("heading", { name: "Postes" })).toBeVisible();
    await expect(page.locator("html")).toHaveAttribute("lang", "fr");
  });

  test("an operator reads English", async ({ page, logIn }) => {
    await logIn("operator");
    await expect(page.getByRole("link", { name: "Trunks", exact: true })).toBeVisible();
    await expect(page.locator("html")).toHaveAttribute("lang", "en");
  });
});
