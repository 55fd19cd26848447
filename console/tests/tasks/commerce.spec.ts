import { readFile } from "node:fs/promises";
import type { Locator, Page } from "@playwright/test";
import { type Schemas, choose, expect, openPage, test, unique } from "../fixtures";

const fill = (page: Page, name: string, text: string) => page.getByRole("textbox", { name, exact: true }).fill(text);
const press = (scope: Page | Locator, name: string) => scope.getByRole("button", { name, exact: true }).click();

test("an operator imports a list of DIDs", async ({ page, api, logIn }) => {
  const buffer = Buffer.from("DDI,Town\n0113 496 0900 - 0909,Leeds\n");
  await logIn("operator", { path: "/inventory?tab=ranges" });
  await page.getByRole("button", { name: "Import numbers" }).click();
  await page.locator("input[type=file]").setInputFiles({ name: "dids.csv", mimeType: "text/csv", buffer });
  await page.getByRole("textbox", { name: "Columns" }).fill("country=44");
  await page.getByRole("button", { name: "Read again" }).click();
  await expect(page.getByRole("table", { name: "First new ranges" })).toContainText("Leeds");
  await page.getByRole("button", { name: "Add 10 numbers" }).click();
  await expect(page.getByRole("table", { name: "Number ranges" })).toContainText("did-441134960900");
  await api.delete("/v1/number-ranges/did-441134960900");
});

test("an operator puts a range on sale", async ({ page, api, makeTenant, logIn }) => {
  const [name, block] = [unique("london"), `+4420${String(Math.random()).slice(2, 8)}`];
  await logIn("operator", { path: "/inventory?tab=ranges" });

  await press(page, "Add range");
  await fill(page, "Name", name);
  await fill(page, "First number", `${block} 00`);
  await fill(page, "Last number", `${block} 9`);
  await press(page, "Save");
  await expect(page.getByText("Use as many digits as the first number has.")).toBeVisible();
  await fill(page, "Last number", `${block} 09`);
  await press(page, "Save");
  await expect(page.getByText("Range saved")).toBeVisible();

  await openPage(page, "Products");
  await press(page, "Add product");
  await fill(page, "Name", name);
  await page.getByLabel("Prefixes", { exact: true }).first().fill(block);
  await page.keyboard.press("Enter");
  await choose(page, "Currency", "GBP");
  await fill(page, "Monthly fee", "1,50");
  await press(page, "Save");
  await expect(page.getByText("Product saved")).toBeVisible();

  const tenant = await makeTenant({ currency: "GBP" });
  const url = `/v1/tenants/${tenant}/available-numbers?prefix=${encodeURIComponent(block)}`;
  const { items } = await api.get<Schemas["AvailableNumbersView"]>(url);
  expect(items).toHaveLength(10);
  expect(items[0]).toMatchObject({ number: `${block}00`, product: name, monthly: "1.50" });
});

test("a reseller suspends and resumes its customer", async ({ page, api, makeTenant, logIn }) => {
  const deck = unique("retail");
  await api.put(`/v1/rate-decks/${deck}`, { currency: "USD", rates: [{ prefix: "+1", per_minute: "0.01" }] });
  const account = { rate_deck: deck, balance: "25.00" };
  const reseller = await makeTenant({ account });
  const tenant = await makeTenant({ account, reseller });
  const standing = () => api.get<Schemas["StandingView"]>(`/v1/tenants/${tenant}/standing`);
  await logIn("reseller", { tenant: reseller, path: `/t/${tenant}` });

  await press(page, "Suspend");
  await fill(page, "Reason", "Contract under review");
  await press(page.getByRole("dialog"), "Suspend");
  await expect(page.getByText("The account is suspended")).toBeVisible();
  expect(await standing()).toMatchObject({ standing: "suspended", hold: { reason: "Contract under review" } });

  await press(page, "Resume");
  await press(page.getByRole("dialog"), "Resume");
  await expect(page.getByText("The account is suspended")).toBeHidden();
  expect(await standing()).toMatchObject({ standing: "active" });
});

test("a reseller adds a plan and a rate deck of its own", async ({ page, api, makeTenant, logIn }) => {
  const deck = unique("wholesale");
  await api.put(`/v1/rate-decks/${deck}`, { currency: "GBP" });
  const reseller = await makeTenant({ currency: "GBP", account: { rate_deck: deck } });
  await logIn("reseller", { tenant: reseller, path: "/plans" });

  await press(page, "Add plan");
  await fill(page, "Name", "plus");
  await choose(page, "Currency", "GBP");
  await fill(page, "Monthly fee", "29");
  await press(page, "Save");
  await expect(page.getByRole("row", { name: `${reseller}.plus` })).toContainText("£29.00");

  await page.getByRole("navigation", { name: "Main" }).getByRole("link", { name: "Rate decks" }).click();
  await page.getByRole("button", { name: "Add rate deck" }).first().click();
  await fill(page, "Name", "retail");
  await choose(page, "Currency", "GBP");
  await press(page, "Create rate deck");
  await expect(page.getByRole("button", { name: "Add rate", exact: true })).toBeVisible();
  expect(await api.get(`/v1/rate-decks/${reseller}.retail`)).toMatchObject({ reseller });
});

test("an operator imports a statement, assigns a transfer, and finds it in the journal", async ({
  page,
  api,
  makeTenant,
  logIn,
}) => {
  const [deck, payer] = [unique("retail"), unique("payer")];
  await api.put(`/v1/rate-decks/${deck}`, { currency: "GBP" });
  const tenant = await makeTenant({ currency: "GBP", account: { rate_deck: deck } });
  const today = new Date().toISOString().slice(0, 10);
  const buffer = Buffer.from(`Date,Name,Reference,Amount,Currency\n${today},${payer},Top-up,12.34,GBP\n`);
  await logIn("operator", { path: "/bank-transfers" });

  await press(page, "Import statement");
  await page.locator("input[type=file]").setInputFiles({ name: "statement.csv", mimeType: "text/csv", buffer });
  await expect(page.getByText("Read as date=Date, payer=Name")).toBeVisible();
  await press(page, "Import 1 transfer");
  await expect(page.getByRole("dialog")).toBeHidden();
  const row = page.getByRole("row", { name: payer });
  await press(row, "Assign");
  await choose(page, "Customer", tenant);
  await press(page, "Book transfer");
  await expect(row).toContainText("Booked");

  await openPage(page, "Accounting");
  await expect(page.getByRole("row", { name: tenant })).toContainText("£12.34");
  await page.getByRole("tab", { name: "Balances" }).click();
  await page.getByRole("searchbox", { name: "Search closing balances" }).fill(tenant);
  await expect(page.getByRole("row", { name: tenant })).toContainText("£12.34");
});

test("a reseller corrects a statement's lines, and compares its balance", async ({ page, api, makeTenant, logIn }) => {
  const [deck, dialog] = [unique("retail"), page.getByRole("dialog")];
  await api.put(`/v1/rate-decks/${deck}`, { currency: "GBP" });
  const terms = { currency: "GBP", account: { rate_deck: deck } };
  const reseller = await makeTenant(terms);
  const tenant = await makeTenant({ ...terms, reseller });
  const [before, day] = [3, 2].map((days) => new Date(Date.now() - days * 86_400_000).toISOString().slice(0, 10));
  const lines = `${day},${tenant},Top-up,50.00,GBP\n${day},Town Bank,Charges,-4.00,GBP\n`;
  const buffer = Buffer.from(`Date,Name,Reference,Amount,Currency\n${lines}`);
  await logIn("reseller", { tenant: reseller, path: "/bank-transfers" });

  await press(page, "Import statement");
  await page.locator("input[type=file]").setInputFiles({ name: "statement.csv", mimeType: "text/csv", buffer });
  await dialog.getByRole("combobox", { name: "Bank account" }).fill("main");
  await press(page, "Read again");
  await press(page, "Import 1 transfer");
  await expect(dialog).toBeHidden();
  const row = page.getByRole("row", { name: tenant });
  await expect(row).toContainText(`Suggestion: ${tenant}`);
  await press(row, "Assign");
  await press(page, "Book transfer");
  await press(row, "Unassign");
  await press(dialog, "Unassign");
  await expect(row).toContainText("Unassigned");

  await page.getByRole("tab", { name: "Outgoing" }).click();
  await press(page, "Classify");
  await choose(dialog, "Purpose", "Bank fee");
  await press(dialog, "Classify");
  await expect(page.getByRole("row", { name: "Town Bank" })).toContainText("Bank fee-£4.00");

  await page.getByRole("tab", { name: "Bank accounts" }).click();
  for (const [date = "", balance = ""] of [
    [before, "100"],
    [day, "150"],
  ]) {
    await press(page, "Enter balance");
    await dialog.getByLabel("Date").fill(date);
    await fill(page, "Balance at the end of that day", balance);
    await press(dialog, "Save");
    await expect(dialog).toBeHidden();
  }
  await expect(page.getByRole("row", { name: "main" })).toContainText(/DiffersBy £4\.00.*£146\.00.*£150\.00/);

  await page.goto("/accounting");
  await press(page, "Close a period");
  await dialog.getByLabel("First open day").fill(new Date().toISOString().slice(0, 10));
  await expect(dialog.getByRole("row", { name: "A line is unassigned" })).toContainText("£50.00");
  expect(await api.get(`/v1/closed-periods?q=${reseller}`)).toMatchObject({ items: [] });
});

test("an operator reverses a charge, and invoices another at once", async ({ page, api, makeTenant, logIn }) => {
  const [name, dialog] = [unique("retail"), page.getByRole("dialog")];
  await api.put(`/v1/rate-decks/${name}`, { currency: "GBP" });
  await api.put(`/v1/issuers/${name}`, { address: ["Provider Ltd"] });
  const postal_address = { name: "Acme BV", street: "Dam 1", city: "Amsterdam", country: "NL" };
  const invoices = { issuer: name, postal_address };
  const tenant = await makeTenant({ currency: "GBP", account: { rate_deck: name, invoices } });
  await api.post(`/v1/tenants/${tenant}/charges`, { amount: "90.00", text: "Handset" });
  await api.post(`/v1/tenants/${tenant}/charges`, { amount: "15.00", text: "Cabling" });
  await logIn("operator", { path: `/t/${tenant}?tab=ledger` });

  const row = page.getByRole("row", { name: "Cabling" });
  await press(row, "Reverse");
  await fill(page, "Reason", "Wrong customer");
  await press(page, "Reverse entry");
  await expect(row).toContainText("Reversed");

  await page.getByRole("tab", { name: "Invoices" }).click();
  await press(page, "Invoice now");
  await press(dialog, "Issue invoice");
  await expect(page.getByRole("table", { name: "Invoices" })).toContainText("£90.00");

  await page.goto("/accounting?tab=tax");
  await page.getByRole("switch", { name: "By country" }).click();
  await expect(page.getByRole("row", { name })).toContainText("Netherlands");
});

test("an operator closes an issuer's books, which cannot be opened again", async ({ page, api, logIn }) => {
  const [issuer, dialog] = [unique("issuer"), page.getByRole("dialog")];
  await api.put(`/v1/issuers/${issuer}`, { address: ["Provider Ltd"] });
  const report = page.waitForRequest(/\/v1\/journal\?/);
  await logIn("operator", { path: "/accounting?period=custom&first=2024-01-01&last=2024-01-31" });
  const query = Object.fromEntries(new URL((await report).url()).searchParams);
  expect(query).toMatchObject({ since: "2024-01-01", until: "2024-02-01" });
  expect(query).not.toHaveProperty("timezone");

  const close = async (firstOpenDay: string) => {
    await press(page, "Close a period");
    await choose(dialog, "Issuer", issuer);
    await dialog.getByLabel("First open day").fill(firstOpenDay);
    await expect(dialog).toContainText("This cannot be undone");
    await press(dialog, "Close period");
  };
  await close("2024-02-01");
  await expect(page.getByRole("row", { name: issuer })).toContainText("Jan 31, 2024");
  await close("2024-01-01");
  await expect(dialog.locator("[data-error], [aria-invalid=true]")).toBeVisible();
  expect(await api.get(`/v1/closed-periods?q=${issuer}`)).toMatchObject({ items: [{ until: "2024-02-01" }] });
});

test("a reseller enters a mandate, and makes a collection file", async ({ page, api, makeTenant, logIn }) => {
  const [name, dialog, currency] = [unique("sepa"), page.getByRole("dialog"), "EUR"];
  await api.put(`/v1/rate-decks/${name}`, { currency });
  const reseller = await makeTenant({ currency, account: { rate_deck: name } });
  const sepa = { creditor_id: "DE98ZZZ09999999999" };
  await api.put(`/v1/issuers/${name}`, { reseller, address: ["Partner GmbH"], iban: "DE02120300000000202051", sepa });
  const invoices = { issuer: name, address: ["Acme GmbH"], email: "accounts@acme.example" };
  const tenant = await makeTenant({ currency, reseller, account: { rate_deck: name, invoices } });
  await api.post(`/v1/tenants/${tenant}/charges`, { amount: "80.00", text: "Cabling" });
  await api.post(`/v1/tenants/${tenant}/invoices`);
  await logIn("reseller", { tenant: reseller, path: `/t/${tenant}/billing?tab=methods` });

  await press(page, "Enter a signed mandate");
  await fill(page, "Account holder", "Acme GmbH");
  await fill(page, "IBAN", "DE89 3704 0044 0532 0130 00");
  await fill(page, "Mandate reference", name);
  await dialog.getByLabel("Signed on").fill("2025-01-08");
  await press(dialog, "Save");
  await expect(page.getByText("•••• 3000")).toBeVisible();

  // A file needs a relay for its notices. They may wait in the outbox.
  await api.put(`/v1/mail-relays/${name}`, { server: "smtp://127.0.0.1:9", from: "books@provider.example" });
  await page.goto("/bank-transfers?tab=debits");
  await press(page, "New collection file");
  await expect(dialog).toContainText(/1 invoice is collected on .*: €80\.00/);
  await press(dialog, "Send notices");
  const download = page.waitForEvent("download");
  await press(page, "Download");
  expect(await readFile(await (await download).path(), "utf8")).toContain(`<MndtId>${name}</MndtId>`);
  await expect(page.getByRole("button", { name: "Book debits" })).toBeHidden();
  await api.delete(`/v1/mail-relays/${name}`);
});
