import { readFile } from "node:fs/promises";
import type { Locator, Page } from "@playwright/test";
import { type Schemas, TANDEM_URL, choose, expect, openPage, phoneText, test, unique } from "../fixtures";
import { api } from "../support/cluster.ts";
import { inspect } from "../support/shot.ts";

const field = (page: Page, name: string) => page.getByRole("textbox", { name, exact: true });
const press = (scope: Page | Locator, name: string) => scope.getByRole("button", { name, exact: true }).click();
const uniqueDid = () => `+4420${String(Math.random()).slice(2, 10)}`;
const accountOf = (tenant: string) => api.get<Schemas["AccountView"]>(`/v1/tenants/${tenant}/account`);

async function makeDeck(): Promise<string> {
  const deck = unique("retail");
  await api.put(`/v1/rate-decks/${deck}`, { currency: "GBP", rates: [{ prefix: "+44", per_minute: "0.012" }] });
  return deck;
}

async function enterCompany(page: Page, name: string) {
  await page.getByRole("link", { name: "Add customer" }).first().click();
  await field(page, "Customer name").fill(name);
  await choose(page, "Country", "United Kingdom");
  await press(page, "Continue");
}

test("an operator creates a customer, and resumes after its DID is refused", async ({ page, makeTenant, logIn }) => {
  const [deck, plan, tenant, taken, contested, did] = [
    await makeDeck(),
    unique("plan"),
    unique("bakery"),
    uniqueDid(),
    uniqueDid(),
    uniqueDid(),
  ];
  await api.put(`/v1/plans/${plan}`, { currency: "GBP", monthly: "10.00" });
  const other = await makeTenant();
  const take = (number: string) => api.put(`/v1/tenants/${other}/numbers/${number}`, { to: { extension: "101" } });
  await take(taken);
  await logIn("operator", { path: "/customers" });

  await enterCompany(page, tenant);
  await choose(page, "Rate deck", deck);
  await field(page, "Opening credit").fill("£25,00");
  await choose(page, "Plans", new RegExp(plan));
  await page.keyboard.press("Escape");
  await press(page, "Continue");
  await expect(field(page, "Country code")).toHaveValue("44");
  await press(page, "Continue");
  await field(page, "Name").first().fill("Ann Baker");
  await press(page, "Add extension");
  await press(page, "Continue");
  await field(page, "Phone number (DID)").fill(taken);
  await field(page, "E-mail address").fill(`ann@${tenant}.example`);
  await press(page, "Continue");
  await expect(page.getByText(`The customer ${other} has this number already.`)).toBeVisible();
  await field(page, "Phone number (DID)").fill(contested);
  await press(page, "Continue");
  // Another customer gets the number after the step has checked it.
  await expect(page.getByRole("heading", { name: "Review" })).toBeVisible();
  await take(contested);
  await press(page, "Create customer");

  await expect(field(page, "Phone number (DID)")).toHaveAttribute("aria-invalid", "true");
  page.once("dialog", (dialog) => dialog.accept());
  await page.reload();
  await expect(page.getByText("The setup is not finished")).toBeVisible();
  for (const next of ["Plan and credit", "Dial rules", "Extensions", "Phone number"]) {
    await press(page, "Continue");
    await expect(page.getByRole("heading", { name: next })).toBeVisible();
  }
  await field(page, "Phone number (DID)").fill(did.replace("+4420", "020 "));
  await press(page, "Continue");
  await press(page, "Finish setup");

  await expect(field(page, "Invitation link")).toHaveValue(/#reset=/);
  await press(page.getByRole("row", { name: "Ann Baker" }), "Get softphone link");
  await expect(field(page, "Softphone link for 201")).toHaveValue(/#link=/);
  expect(await api.get(`/v1/tenants/${tenant}`)).toMatchObject({
    timezone: "Europe/London",
    dial_rules: { country: "44", national: "0", emergency: ["999", "112"] },
    account: { rate_deck: deck, plans: [plan] },
  });
  expect(await accountOf(tenant)).toMatchObject({ balance: "25.00", currency: "GBP" });
  expect(await api.get(`/v1/tenants/${tenant}/extensions`)).toMatchObject({
    items: [{ number: "201", name: "Ann Baker" }, { number: "202" }, { number: "203" }],
  });
  expect(await api.get(`/v1/tenants/${tenant}/numbers`)).toMatchObject({
    items: [{ number: did, to: { extension: "201" } }],
  });
  expect(await api.get(`/v1/tenants/${tenant}/users`)).toMatchObject({ items: [{ role: "tenant_admin" }] });
});

test("the wizard refuses a SIP domain in use, and warns of a paid plan without invoices", async ({
  page,
  makeTenant,
  logIn,
}) => {
  const [other, deck, plan] = [await makeTenant(), await makeDeck(), unique("plan")];
  await api.put(`/v1/plans/${plan}`, { currency: "GBP", monthly: "10.00" });
  const { domain = "" } = await api.get<Schemas["Tenant"]>(`/v1/tenants/${other}`);
  // A reseller without customers has no invoice issuer.
  const reseller = await makeTenant({ currency: "GBP", account: { balance: "100", rate_deck: deck } });
  await logIn("reseller", { tenant: reseller, path: "/customers" });
  await enterCompany(page, unique("cafe"));
  await choose(page, "Plans", new RegExp(plan));
  await expect(page.getByText("pays the monthly fee but gets no invoices")).toBeVisible();

  page.once("dialog", (dialog) => dialog.accept());
  await logIn("operator", { path: "/customers/new" });
  await field(page, "Customer name").fill(unique("cafe"));
  await field(page, "SIP domain").fill(domain.toUpperCase());
  await press(page, "Continue");
  await expect(page.getByText(`The customer ${other} uses this SIP domain already.`)).toBeVisible();
});

test("a reseller creates a customer, which sees the reseller's brand", async ({ page, makeTenant, logIn }) => {
  const [deck, tenant, did] = [await makeDeck(), unique("florist"), uniqueDid()];
  const reseller = await makeTenant({ currency: "GBP", account: { balance: "100", rate_deck: deck } });
  await api.put(`/v1/tenants/${reseller}/numbers/${did}`, { to: { extension: "101" } });
  await logIn("reseller", { tenant: reseller, path: "/brand" });

  await field(page, "Brand name").fill("Harbour Telecom");
  const chooser = page.waitForEvent("filechooser");
  await press(page, "Upload logo");
  const logo = Buffer.from(
    '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 2 2"><circle cx="1" cy="1" r="1"/></svg>',
  );
  await (await chooser).setFiles({ name: "logo.svg", mimeType: "image/svg+xml", buffer: logo });
  await expect(page.getByRole("button", { name: "Remove logo" })).toBeVisible();
  await field(page, "Colour").fill("0b7285");
  await field(page, "Colour").blur();
  await press(page, "Save");
  await expect(page.getByRole("link", { name: "Harbour Telecom" })).toBeVisible();

  await page.getByRole("link", { name: "Customers", exact: true }).click();
  await enterCompany(page, tenant);
  await choose(page, "Rate deck", deck);
  for (let step = 0; step < 3; step += 1) await press(page, "Continue");
  await choose(page, "Phone number (DID)", phoneText(did));
  await press(page, "Continue");
  await press(page, "Create customer");
  await page.getByRole("link", { name: "Open customer" }).click();
  await expect(page.getByRole("link", { name: phoneText(did) })).toBeVisible();
  await book(page, "Top up", "5", "First payment");
  await expect(page.getByRole("group", { name: "Balance" })).toContainText("£5.00");
  expect(await api.get(`/v1/tenants/${tenant}`)).toMatchObject({ reseller });
  expect(await api.get(`/v1/tenants/${reseller}/brand`)).toMatchObject({
    color: "#0b7285",
    logo: `data:image/svg+xml;base64,${logo.toString("base64")}`,
  });

  await logIn("tenant_admin", { tenant });
  await expect(page.getByRole("link", { name: "Harbour Telecom" })).toBeVisible();
  await expect(page.getByRole("group", { name: "Balance" })).toContainText("£5.00");
  await expect(page.getByRole("button", { name: "Top up" })).toHaveCount(0);
});

test("an operator routes a DID in national form to an IVR", async ({ page, makeTenant, logIn }) => {
  const [tenant, did] = [await makeTenant({ dial_rules: { country: "44", national: "0" } }), uniqueDid()];
  const steps = {
    hours: { schedule: { open: ["Mon-Fri 09:00-17:00"] }, then: { open: "menu" } },
    menu: { menu: { prompt: "welcome" }, then: { "1": "box" } },
    box: { voicemail: { of: "101" } },
  };
  await api.put(`/v1/tenants/${tenant}/flows/main`, { start: "hours", steps });
  await logIn("operator", { path: `/t/${tenant}/numbers` });
  await press(page, "Add number");
  await field(page, "Number").fill(did.replace("+4420", "020 "));
  await choose(page, "Destination", "Call flow main");
  await press(page, "Create number");
  await expect(page.getByRole("link", { name: "Call flow main" })).toBeVisible();
  expect(await api.get(`/v1/tenants/${tenant}/numbers/${did}`)).toMatchObject({ to: { flow: "main" } });
});

test("service numbers outlast a country's rules, or are none or the default", async ({ page, logIn, makeTenant }) => {
  const tenant = await makeTenant({ dial_rules: { country: "44", service_numbers: ["101"] } });
  const stored = async () => (await api.get<Schemas["Tenant"]>(`/v1/tenants/${tenant}`)).dial_rules;
  const toggle = () => page.getByRole("switch", { name: "Use the country's service numbers" }).click();
  const save = async () => {
    await press(page, "Save");
    await expect(page.getByText("Unsaved changes")).toBeHidden();
    return (await stored())?.service_numbers;
  };
  await logIn("operator", { path: `/t/${tenant}/settings` });
  await choose(page, "Fill in the rules of a country", "United Kingdom");
  await page.getByLabel("Service numbers", { exact: true }).first().fill("116123");
  await page.keyboard.press("Enter");
  expect(await save()).toEqual(["101", "116123"]);
  await toggle();
  expect(await save()).toBeUndefined();
  await page.reload();
  await toggle();
  expect(await save()).toEqual([]);
});

async function book(page: Page, action: string, amount: string, reason: string) {
  await press(page, action);
  await field(page, "Amount").fill(amount);
  await field(page, "Reason").fill(reason);
  await page.getByRole("dialog").getByRole("button", { name: action }).click();
  await expect(page.getByRole("dialog")).toHaveCount(0);
}

test("an operator tops up, refunds, adjusts and limits an account", async ({ page, makeTenant, logIn }) => {
  const tenant = await makeTenant({ currency: "GBP", account: { balance: "25", rate_deck: await makeDeck() } });
  await logIn("operator", { path: "/customers" });
  await page.getByRole("searchbox", { name: "Search customers" }).fill(tenant);
  await expect(page.getByRole("row", { name: tenant })).toContainText("£25.00");
  await page.getByRole("link", { name: tenant }).click();

  await book(page, "Top up", "100", "Transfer 4711");
  await book(page, "Refund", "2.50", "Outage");
  await book(page, "Adjust", "-7.50", "Bank fee");
  await expect(page.getByRole("group", { name: "Balance" })).toContainText("£120.00");
  await page.getByRole("tab", { name: "Ledger" }).click();
  await expect(page.getByRole("row", { name: "Transfer 4711" })).toContainText("+£100.00");
  await expect(page.getByRole("row", { name: "Outage" })).toContainText("Refund");
  await expect(page.getByRole("row", { name: "Bank fee" })).toContainText("-£7.50");

  await page.getByRole("button", { name: "Re-rate calls" }).click();
  await page.getByLabel("Calls since").fill("2026-01-01");
  await page.getByRole("textbox", { name: "Reason", exact: true }).fill("Wrong rate");
  await page.getByRole("switch", { name: "Use today's prices" }).check();
  const rerating = page.waitForRequest(/\/rerate$/);
  await page.getByRole("button", { name: "Preview" }).click();
  expect((await rerating).postDataJSON()).toMatchObject({ prices: "current", dry_run: true });
  await expect(page.getByText("No price changes among 0 charged calls.")).toBeVisible();
  await page.getByRole("button", { name: "Cancel" }).click();

  await openPage(page, "Account settings");
  await field(page, "Per day").fill("50.00");
  await press(page, "Save");
  await expect(page.getByText("Settings saved")).toBeVisible();
  expect(await api.get(`/v1/tenants/${tenant}`)).toMatchObject({ account: { spend_limits: { daily: "50.00" } } });
  expect(await accountOf(tenant)).toMatchObject({ balance: "120.00" });
});

test("a survival allowance is reserved, outlasts a save, and is removed", async ({ page, makeTenant, logIn }) => {
  const tenant = await makeTenant({ currency: "GBP", account: { balance: "100", rate_deck: await makeDeck() } });
  const save = async (label: string, value: string) => {
    await field(page, label).fill(value);
    const saved = page.waitForResponse((response) => response.request().method() === "PUT");
    await press(page, "Save");
    const { account }: Schemas["Tenant"] = await (await saved).json();
    await page.reload();
    return account?.survival_allowance;
  };
  await logIn("operator", { path: `/t/${tenant}/settings` });
  for (const nothing of ["0", ""]) {
    expect(await save("Survival allowance", "2")).toBe("2.00");
    expect(await save("Survival allowance", nothing)).toBeUndefined();
  }
  await save("Survival allowance", "5");
  expect(await save("Per day", "50")).toBe("5.00");
  await page.goto(`/t/${tenant}`);
  await expect(page.getByRole("group", { name: "Balance" })).toContainText("£15.00 reserved for outages");
});

test("an administrator creates, uses and revokes an API token", async ({ page, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  await logIn("tenant_admin", { tenant });
  await openPage(page, "API tokens");
  await press(page, "Add token");
  await field(page, "Name").fill("CRM sync");
  await press(page, "Create token");
  const headers = { authorization: `Bearer ${await field(page, "API token").inputValue()}` };
  const read = async () => (await fetch(`${TANDEM_URL}/v1/tenants/${tenant}/extensions`, { headers })).status;
  expect(await read()).toBe(200);

  await press(page, "Done");
  await page.getByRole("row", { name: "crm-sync" }).getByRole("button", { name: "Revoke" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Revoke" }).click();
  await expect(page.getByText("No API tokens yet")).toBeVisible();
  expect(await read()).toBe(401);
});

test("an operator downloads an invoice", async ({ page, logIn }) => {
  const [invoice] = (await api.get<Schemas["List_InvoiceView"]>("/v1/invoices?limit=1")).items;
  expect(invoice, "the sample data has an invoice").toBeDefined();
  await logIn("operator", { path: `/t/${invoice?.tenant}` });
  await page.getByRole("tab", { name: "Invoices" }).click();
  const download = page.waitForEvent("download");
  await page.getByRole("row", { name: invoice?.number }).getByRole("button", { name: "Download PDF" }).click();
  expect(await readFile(await (await download).path(), "latin1")).toMatch(/^%PDF-/);
});

test("an operator credits a part of one line of an invoice", async ({ page, logIn }) => {
  const [invoice] = (await api.get<Schemas["List_InvoiceView"]>("/v1/tenants/acme/invoices")).items;
  const dialog = page.getByRole("dialog");
  const plan = dialog.getByRole("group", { name: "Plan Business" });
  const openLines = async () => {
    await press(page, `More actions: invoice ${invoice?.number}`);
    await page.getByRole("menuitem", { name: "Issue credit note" }).click();
    await dialog.getByText("Single lines").click();
  };
  await logIn("operator", { path: "/invoices" });

  await openLines();
  await plan.getByRole("checkbox").check();
  await expect(dialog.getByRole("group", { name: "Preview" })).toContainText("Total, with tax£49.00");
  await field(page, "Only a part").fill("12");
  await expect(dialog.getByRole("group", { name: "Preview" })).toContainText("20 %£2.00Total, with tax£12.00");
  await field(page, "Reason").fill("Outage");
  await press(dialog, "Issue credit note");
  await expect(page.getByRole("row", { name: `Credit note for ${invoice?.number}` })).toContainText("-£12.00");

  await openLines();
  await expect(plan).toContainText("£37.00 left of £49.00");
});

test("missing credit for an order is paid, the second time with the saved card", async ({
  page,
  makeTenant,
  logIn,
}) => {
  const tenant = await makeTenant({ currency: "GBP", account: { rate_deck: await makeDeck() } });
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/shop` });
  await press(page, "Add: Call recording");
  await expect(page.getByText("Add at least £5.00")).toBeVisible();
  await press(page, "Top up");
  await page.getByRole("switch", { name: "Save the card" }).check();
  await press(page, "Continue to payment");
  await press(page, "Pay");
  await expect(page.getByText("Payment received")).toBeVisible();
  await press(page, "Add: Call recording");
  await press(page, "Add to account");
  await expect(page.getByText("Add-on added")).toBeVisible();

  // The credit of £5 is still there, but this month's first order counts too.
  await press(page, "Choose plan: Team");
  await expect(page.getByRole("group", { name: "Price" })).toContainText("Credit needed£29.00Your credit£5.00");
  await press(page, "Pay with the saved card");
  await press(page, "Pay £24.00");
  await expect(page.getByRole("group", { name: "Price" })).toContainText("Your credit£29.00");
  await press(page, "Change plan");
  await expect(page.getByText("Plan changed")).toBeVisible();
});

test("a token needs the password of an administrator who has one", async ({ page, makeTenant, logIn }) => {
  const [tenant, password] = [await makeTenant(), "pl\u00fcm-kettle-4711"];
  await logIn("tenant_admin", { tenant, user: { password } });
  await openPage(page, "API tokens");
  await press(page, "Add token");
  await page.getByRole("dialog").getByRole("textbox", { name: "Name" }).fill("crm");
  await press(page, "Create token");
  const prompt = page.getByRole("dialog", { name: "Confirm your password" });
  await prompt.getByLabel("Your password").fill("wrong");
  await prompt.getByRole("button", { name: "Confirm" }).click();
  await expect(prompt).toContainText("password is wrong");
  await prompt.getByLabel("Your password").fill(password);
  await prompt.getByRole("button", { name: "Confirm" }).click();
  await expect(field(page, "API token")).toHaveValue(/^tandem_/);
});

test("an operator freezes and unfreezes a customer", async ({ page, makeTenant, logIn }) => {
  const tenant = await makeTenant({ currency: "GBP", account: { rate_deck: await makeDeck() } });
  await logIn("operator", { path: `/t/${tenant}` });
  for (const verb of ["Freeze", "Unfreeze"]) {
    await press(page, verb);
    await page.getByRole("dialog").getByRole("button", { name: verb }).click();
    await expect(page.getByText("The account is frozen")).toHaveCount(verb === "Freeze" ? 1 : 0);
    await expect(page.getByRole("dialog")).toHaveCount(0);
  }
});

test("a frozen tenant gets no Save, but can change a password", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/emergency` });
  const save = page.getByRole("button", { name: "Save", exact: true });
  await expect(save).toBeVisible();
  await api.post(`/v1/tenants/${tenant}/standing/freeze`, {});
  await page.reload();
  await expect(page.getByText("Changes are not possible")).toBeVisible();
  await expect(save).toHaveCount(0);
  await page.goto(new URL("/account", page.url()).href);
  await expect(page.getByRole("button", { name: "Change password" })).toBeEnabled();
});

test("support finds the calls of an invoice line", async ({ page, logIn }) => {
  await logIn("support", { path: "/t/acme?tab=invoices" });
  await page.getByRole("table", { name: "Invoices" }).getByRole("link").last().click();
  const line = page.getByRole("row", { name: "View calls" }).first();
  const quantity = await line.getByRole("cell").nth(1).innerText();
  await line.getByRole("button").click();
  await expect(page.getByText(new RegExp(`^${quantity} calls?, the most expensive first`))).toBeVisible();
  await inspect(page, "invoice");
  const call = page.getByRole("table", { name: "Calls" }).getByRole("row").nth(1);
  const dialled = await call.getByRole("cell").nth(2).innerText();
  await call.getByRole("link").click();
  await expect(page.getByRole("heading", { level: 1 })).toContainText(dialled);
});
