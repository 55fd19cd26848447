import type { Page } from "@playwright/test";
import { type Schemas, choose, expect, test, unique } from "../fixtures";

const field = (page: Page, name: string) => page.getByRole("textbox", { name, exact: true });
const press = (page: Page, name: string) => page.getByRole("button", { name, exact: true }).click();
/** The start of ten numbers that no other test uses. */
const uniqueBlock = () => `+44113${String(Math.random()).slice(2, 8)}`;

async function attach(page: Page, label: string, name: string, content: string) {
  const chooser = page.waitForEvent("filechooser");
  await page.getByRole("button", { name: label }).click();
  await (await chooser).setFiles({ name, mimeType: "application/pdf", buffer: Buffer.from(content) });
}

test("an administrator buys a number from the provider's range", async ({ page, api, makeTenant, logIn }) => {
  const [name, block] = [unique("leeds"), uniqueBlock()];
  const price = { currency: "GBP", setup: "2.00", monthly: "1.50" };
  await api.put(`/v1/number-ranges/${name}`, { first: `${block}0`, last: `${block}9` });
  await api.put(`/v1/products/${name}`, { kind: "number", title: "Leeds number", prefixes: [block], ...price });
  await api.put(`/v1/rate-decks/${name}`, { currency: "GBP" });
  const tenant = await makeTenant({ currency: "GBP", account: { balance: "10", rate_deck: name } });
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/numbers` });

  await page.getByRole("link", { name: "Buy a number" }).click();
  await page.getByRole("searchbox", { name: "Search numbers" }).fill(block);
  await page.getByRole("radio", { name: `${block}3` }).click();
  await choose(page, "Destination", "Extension 102");
  await press(page, "Buy number");
  await expect(page.getByText("£2.00 was charged to your balance.")).toBeVisible();
  const account = await api.get<Schemas["AccountView"]>(`/v1/tenants/${tenant}/account`);
  expect(Number(account.balance)).toBe(8);

  await page.getByRole("link", { name: "Numbers", exact: true }).click();
  await expect(page.getByRole("row", { name: `${block}3` })).toContainText(/Extension 102.*£1\.50/);
});

test("an administrator ports two numbers, and replaces a refused document", async ({
  page,
  api,
  makeTenant,
  logIn,
}) => {
  const [deck, block] = [unique("retail"), uniqueBlock()];
  await api.put(`/v1/rate-decks/${deck}`, { currency: "GBP" });
  const tenant = await makeTenant({ currency: "GBP", account: { balance: "100", rate_deck: deck } });
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/port-orders/new` });

  await field(page, "Numbers to port").fill(`${block}1\n${block} 2`);
  await choose(page, "Destination", "Extension 101");
  await field(page, "Legal name").fill("Acme Ltd");
  await field(page, "Street").fill("2 Main Street");
  await field(page, "City").fill("Leeds");
  await choose(page, "Country", "United Kingdom");
  await field(page, "Authorised person").fill("Ann Baker");
  await attach(page, "Signed LOA", "loa.pdf", "%PDF-1.4 letter");
  await attach(page, "Recent bill", "notes.pdf", "plain text");
  await press(page, "Submit port order");
  await expect(page.getByText("A document must be a PDF, PNG or JPEG file.")).toBeVisible();
  await attach(page, "Recent bill", "bill.pdf", "%PDF-1.4 bill");
  await press(page, "Submit port order");

  await expect(page.getByRole("row", { name: `${block}2` })).toContainText("Submitted");
  const { items } = await api.get<{ items: Schemas["PortOrderView"][] }>(`/v1/tenants/${tenant}/port-orders`);
  const numbers = [1, 2].map((last) => ({ number: `${block}${last}`, to: { extension: "101" } }));
  expect(items).toMatchObject([{ numbers, documents: [{ name: "loa.pdf" }, { name: "bill.pdf" }] }]);
});
