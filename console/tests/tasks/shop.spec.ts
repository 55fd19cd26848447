import { readFile } from "node:fs/promises";
import type { Page } from "@playwright/test";
import { type Schemas, choose, expect, phoneText, test, unique } from "../fixtures";
import { inspect } from "../support/shot";

const field = (page: Page, name: string) => page.getByRole("textbox", { name, exact: true });
const press = (page: Page, name: string) => page.getByRole("button", { name, exact: true }).click();
const price = (page: Page) => page.getByRole("group", { name: "Price" });
/** The start of ten numbers that no other test uses. */
const uniqueBlock = () => `+44113${String(Math.random()).slice(2, 8)}`;

async function attach(page: Page, label: string, name: string, content: string) {
  const chooser = page.waitForEvent("filechooser");
  await page.getByRole("button", { name: label }).click();
  await (await chooser).setFiles({ name, mimeType: "application/pdf", buffer: Buffer.from(content) });
}

test("an administrator buys a number from the provider's range", async ({ page, api, makeTenant, logIn }) => {
  const [name, block] = [unique("leeds"), uniqueBlock()];
  const fees = { currency: "GBP", setup: "2.00", monthly: "1.50" };
  await api.put(`/v1/number-ranges/${name}`, { first: `${block}0`, last: `${block}9` });
  await api.put(`/v1/products/${name}`, { kind: "number", title: "Leeds number", prefixes: [block], ...fees });
  await api.put(`/v1/rate-decks/${name}`, { currency: "GBP" });
  const tenant = await makeTenant({ currency: "GBP", account: { balance: "10", rate_deck: name } });
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/numbers` });

  await page.getByRole("link", { name: "Buy a number" }).click();
  await page.getByRole("searchbox", { name: "Search numbers" }).fill(block);
  await page.getByRole("radio", { name: phoneText(`${block}3`) }).click();
  await choose(page, "Destination", "Extension 102");
  await expect(price(page)).toContainText("New monthly total£1.50One-time fees£2.00Credit needed£3.50");
  await press(page, "Buy number");
  await expect(page.getByText("£2.00 was charged to your balance.")).toBeVisible();
  const account = await api.get<Schemas["AccountView"]>(`/v1/tenants/${tenant}/account`);
  expect(Number(account.balance)).toBe(8);

  await page.getByRole("link", { name: "Numbers", exact: true }).click();
  await expect(page.getByRole("row", { name: phoneText(`${block}3`) })).toContainText(/Extension 102.*£1\.50/);
});

test("an administrator ports a number and a range, and replaces a refused document", async ({
  page,
  api,
  makeTenant,
  logIn,
}) => {
  const [deck, block] = [unique("retail"), uniqueBlock()];
  await api.put(`/v1/rate-decks/${deck}`, { currency: "GBP" });
  const fees = { currency: "GBP", porting: "10", monthly: "1.50" };
  await api.put(`/v1/products/${deck}`, { kind: "number", prefixes: [block], ...fees });
  const tenant = await makeTenant({ currency: "GBP", account: { balance: "100", rate_deck: deck } });
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/port-orders/new` });

  await field(page, "Numbers to port").fill(`${block}1\n${block} 2 - ${block}4`);
  await expect(page.getByText("4 numbers recognised.")).toBeVisible();
  await choose(page, "Destination", "Extension 101");
  await field(page, "Legal name").fill("Acme Ltd");
  await field(page, "Street").fill("2 Main Street");
  await field(page, "City").fill("Leeds");
  await choose(page, "Country", "United Kingdom");
  await field(page, "Authorised person").fill("Ann Baker");
  const download = page.waitForEvent("download");
  await press(page, "Download a letter to sign");
  const letter = await readFile(await (await download).path(), "utf8");
  for (const text of ["Acme Ltd, 2 Main Street", phoneText(`${block}2`), "Ann Baker"]) expect(letter).toContain(text);
  await attach(page, "Signed LOA", "loa.pdf", "%PDF-1.4 letter");
  await attach(page, "Recent bill", "notes.pdf", "plain text");
  await press(page, "Continue to the price");
  await expect(page.getByText("A document must be a PDF, PNG or JPEG file.")).toBeVisible();
  await attach(page, "Recent bill", "bill.pdf", "%PDF-1.4 bill");
  await press(page, "Continue to the price");
  await expect(price(page)).toContainText("New monthly total£6.00One-time fees£40.00");
  await press(page, "Submit port order");

  await expect(page.getByRole("row", { name: phoneText(`${block}2`) })).toContainText("Submitted");
  const { items } = await api.get<{ items: Schemas["PortOrderView"][] }>(`/v1/tenants/${tenant}/port-orders`);
  const numbers = [1, 2, 3, 4].map((last) => ({ number: `${block}${last}`, to: { extension: "101" } }));
  expect(items).toMatchObject([{ numbers, documents: [{ name: "loa.pdf" }, { name: "bill.pdf" }] }]);
});

test("an administrator orders a cheaper plan, and then keeps the present one", async ({
  page,
  api,
  makeTenant,
  logIn,
}) => {
  const [deck, big, small, currency] = [unique("retail"), unique("big"), unique("small"), "NOK"];
  await api.put(`/v1/rate-decks/${deck}`, { currency });
  await api.put(`/v1/plans/${big}`, { currency, monthly: "300", public: true });
  await api.put(`/v1/plans/${small}`, { currency, monthly: "10", public: true });
  const tenant = await makeTenant({ currency, account: { rate_deck: deck, plans: [big] } });
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/shop` });

  await press(page, `Choose plan: ${small}`);
  await expect(page.getByRole("dialog")).toContainText(`${small} starts with the next month.`);
  await expect(price(page)).toContainText(/Monthly total now\D*300\.00New monthly total\D*10\.00/);
  await press(page, "Change plan");
  await expect(page.getByRole("group", { name: small })).toContainText("From next month");
  await expect(page.getByRole("dialog")).toBeHidden();
  await press(page, "Keep my plan");
  await page.getByRole("dialog").getByRole("button", { name: "Keep my plan" }).click();
  await expect(page.getByRole("button", { name: `Choose plan: ${small}` })).toBeVisible();
  expect(await api.get(`/v1/tenants/${tenant}/subscriptions`)).toMatchObject({ next_plan: null });
});

test("an operator sets a contract's terms, and the customer sees them", async ({ page, api, makeTenant, logIn }) => {
  const [name, currency, year] = [unique("office"), "NZD", new Date().getFullYear() + 2];
  await api.put(`/v1/rate-decks/${name}`, { currency });
  await api.put(`/v1/plans/${name}`, { currency, monthly: "20", public: true });
  const tenant = await makeTenant({ currency, account: { rate_deck: name, plans: [name] } });
  await logIn("operator", { path: `/plans?q=${name}` });

  await page.getByRole("row", { name }).getByText(name).click();
  await choose(page, "Charged", "In advance");
  await choose(page, "Billing period", "3 months");
  await press(page, "Add price change");
  await page.getByLabel("First day").fill(`${year}-04-15`);
  await page.getByRole("group", { name: "Price change 1" }).getByLabel("Monthly fee").fill("22");
  await press(page, "Save");
  await expect(page.getByText("Choose the first of a month.")).toBeVisible();
  await page.getByLabel("First day").fill(`${year}-04-01`);
  await press(page, "Save");
  await expect(page.getByRole("row", { name })).toContainText("Charged 3 months in advance");

  await page.goto(`/t/${tenant}/settings`);
  await press(page, "Add discount");
  await field(page, "Percent").fill("10");
  await press(page, "Add agreed price");
  await choose(page, "Plan or product", name);
  await field(page, "Per extension").fill("2.50");
  await press(page, "Save");
  await expect(page.getByText("Settings saved")).toBeVisible();

  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/shop` });
  await expect(page.getByRole("group", { name })).toContainText("Charged 3 months in advance");
  await page.goto(`/t/${tenant}/billing`);
  await expect(page.getByText(`From Apr 1, ${year}, ${name} costs NZ$22.00 a month, and NZ$2.50`)).toBeVisible();
  await expect(page.getByText("10% off monthly fees")).toBeVisible();
});

test("a contract goes from its order to a new invoice and a notice", async ({ page, api, makeTenant, logIn }) => {
  test.slow();
  const [name, currency, year] = [unique("term"), "DKK", new Date().getFullYear() + 2];
  const dialog = page.getByRole("dialog");
  const confirm = async (label: string) => {
    await dialog.getByRole("button", { name: label, exact: true }).click();
    await expect(dialog).toBeHidden();
  };
  await api.put(`/v1/rate-decks/${name}`, { currency });
  await api.put(`/v1/issuers/${name}`, { address: ["Provider Ltd"] });
  await api.put(`/v1/plans/${name}`, { currency, monthly: "20", public: true });
  const postal_address = { name: "Acme ApS", street: "Torvet 1", city: "Odense", country: "DK" };
  const invoices = { issuer: name, postal_address, pricing: "net" as const };
  const tenant = await makeTenant({ currency, account: { rate_deck: name, credit_limit: "500", invoices } });
  await api.post(`/v1/tenants/${tenant}/charges`, { amount: "80.00", text: "Cabling" });
  const { number } = await api.post<Schemas["InvoiceView"]>(`/v1/tenants/${tenant}/invoices`);

  await logIn("operator", { path: `/plans?q=${name}` });
  await page.getByRole("row", { name }).getByText(name).click();
  await dialog.getByLabel("Minimum term in months").fill("12");
  await dialog.getByLabel("Notice period in days").fill("30");
  await press(page, "Add bundle");
  await dialog.getByRole("group", { name: "Bundle 1" }).getByLabel("Name").fill("home");
  await field(page, "Minutes per month").fill("500");
  await inspect(page, "plan");
  await confirm("Save");

  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/shop` });
  await press(page, `Choose plan: ${name}`);
  await expect(dialog).toContainText("Minimum term of 12 monthsNotice period of 30 days500 minutes a month (domestic)");
  await inspect(page, "order");
  await confirm("Change plan");

  await logIn("operator", { path: "/tax-rules" });
  await press(page, "Add tax rule");
  await field(page, "Name").fill(name);
  await field(page, "Place").fill("DK");
  await dialog.getByRole("switch", { name: "VAT or GST" }).click();
  await dialog.getByRole("combobox", { name: "Invoice issuers" }).press("ArrowDown");
  await page.getByRole("option", { name }).click();
  await field(page, "Percent").fill("25");
  await expect(page.getByRole("option", { name })).toBeHidden();
  await inspect(page, "tax-rule");
  await confirm("Save");

  await page.goto(`/t/${tenant}/settings`);
  await field(page, "Customer number").fill(name.toUpperCase());
  await press(page, "Add minimum term");
  await page.getByLabel("Last day").fill(`${year}-12-31`);
  await press(page, "Save");
  await expect(page.getByText("Settings saved")).toBeVisible();

  await page.goto(`/t/${tenant}?tab=invoices`);
  await press(page, `More actions: invoice ${number}`);
  await page.getByRole("menuitem", { name: "Issue again" }).click();
  await expect(dialog).toContainText(/Total, with tax\D*100\.00/);
  await inspect(page, "reissue");
  await confirm("Issue again");
  await expect(page.getByText(`Replaces ${number}`)).toBeVisible();
  await press(page, "Statement of account");
  await expect(dialog).toContainText(new RegExp(`${name.toUpperCase()}.*Owed at the end\\D*100\\.00`));
  await inspect(page, "statement");
  const download = page.waitForEvent("download");
  await press(page, "Download PDF: Statement of account");
  expect(await readFile(await (await download).path(), "latin1")).toMatch(/^%PDF/);

  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/billing` });
  await expect(page.getByText(`Minimum term until Dec 31, ${year}`)).toBeVisible();
  await expect(page.getByText("Bundle home: 0 of")).toBeVisible();
  await press(page, "Give notice");
  await dialog.getByLabel("Last day").fill(`${year}-10-31`);
  await expect(price(page)).toContainText(/Remaining fees\D*40\.00Total, with tax\D*50\.00/);
  await inspect(page, "notice");
  await confirm("Give notice");
  await press(page, "Withdraw notice");
  await confirm("Withdraw notice");

  await logIn("operator", { path: `/t/${tenant}` });
  await press(page, "Terminate");
  await expect(dialog).toContainText("This charges nothing for the rest of the minimum term");
  await inspect(page, "terminate");
  await confirm("Cancel");
  await press(page, "Give notice");
  await dialog.getByLabel("Last day").fill(`${year}-11-30`);
  await expect(price(page)).toContainText(/Remaining fees\D*20\.00/);
  await field(page, "Agreed charge").fill("5");
  await confirm("Give notice");

  await logIn("tenant_admin", { tenant, path: `/t/${tenant}` });
  await expect(page.getByText(`The service ends on Nov 30, ${year}.`)).toBeVisible();
  await expect(page.getByText("Your provider has given this notice")).toBeVisible();
  await expect(page.getByRole("button", { name: "Withdraw notice" })).toBeHidden();
  expect(await api.get(`/v1/tenants/${tenant}/termination`)).toMatchObject({ notice: { charge: "5.00" } });
  await api.delete(`/v1/tax-rules/${name}`);
});

test("an administrator orders a desk phone, and an operator ships it", async ({ page, api, makeTenant, logIn }) => {
  const [name, currency] = [unique("phone"), "SEK"];
  await api.put(`/v1/rate-decks/${name}`, { currency });
  await api.put(`/v1/products/${name}`, { kind: "hardware", currency, setup: "90", vendor: "yealink", model: "t54w" });
  await api.put(`/v1/handsets/001565${String(Math.random()).slice(2, 8)}`, { product: name });
  const tenant = await makeTenant({ currency, account: { balance: "100", rate_deck: name } });
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/shop` });

  await press(page, `Order: ${name}`);
  await field(page, "Legal name").fill("Acme Ltd");
  await field(page, "Street").fill("2 Main Street");
  await field(page, "City").fill("Leeds");
  await choose(page, "Country", "United Kingdom");
  await press(page, "Order phone");
  await expect(page.getByText("Acme Ltd, 2 Main Street, Leeds, United Kingdom")).toBeVisible();

  await logIn("operator", { path: "/shipments" });
  await page.getByRole("row", { name: tenant }).getByRole("link").first().click();
  await press(page, "Record shipment");
  await field(page, "Tracking number").fill("JD0123");
  await press(page, "Notify the customer");
  await expect(page.getByText("Shipment recorded")).toBeVisible();
  expect(await api.get(`/v1/tenants/${tenant}/orders`)).toMatchObject({
    items: [{ shipment: { state: "shipped", tracking_number: "JD0123" } }],
  });
});
