import type { Page } from "@playwright/test";
import { SIP_PASSWORD, type Schemas, TANDEM_URL, choose, expect, openTab, test, unique } from "../fixtures.ts";
import { api, makeTenant } from "../support/cluster.ts";
import { inspect } from "../support/shot.ts";
import { placeCall, startCarrier } from "../support/sipPeers.ts";

const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true });
const summary = (page: Page) => page.getByRole("main").getByRole("group", { name: "Effect on calls" });
const review = (page: Page) => page.getByRole("dialog", { name: "Effect of this change" });
const itemsOf = async <T>(path: string) => (await api.get<{ items: T[] }>(path)).items;

/** Makes a call from 101, ends it if it is answered, and waits for its CDR. */
async function call(tenant: string, dialled: string): Promise<void> {
  const [node, domain] = [new URL(TANDEM_URL).hostname, `${tenant}.example.com`];
  if ((await placeCall({ node, domain, number: "101", password: SIP_PASSWORD }, dialled)) === 200) {
    const active = () => itemsOf<{ id: string; answer?: string }>(`/v1/tenants/${tenant}/calls`);
    await expect.poll(async () => Date.now() - Date.parse((await active())[0]?.answer ?? "")).toBeGreaterThan(1_000);
    await api.delete(`/v1/tenants/${tenant}/calls/${(await active())[0]?.id}`);
  }
  await expect.poll(() => itemsOf(`/v1/tenants/${tenant}/cdrs`)).not.toEqual([]);
}

/** A customer that has paid $0.60 for a call which has cost $0.20. */
async function sellCall() {
  const [sold, bought, prefix] = [unique("sold"), unique("bought"), `+3545${String(Math.random()).slice(2, 6)}`];
  const deck = (per_minute: string) => ({ currency: "USD", rates: [{ prefix, per_minute, increments: "60/60" }] });
  await api.put(`/v1/rate-decks/${sold}`, deck("0.60"));
  await api.put(`/v1/rate-decks/${bought}`, deck("0.20"));
  const carrier = await startCarrier("200 OK");
  await api.put(`/v1/trunks/${bought}`, { proxy: carrier.proxy, prefixes: [prefix], rate_deck: bought });
  const tenant = await makeTenant({ account: { balance: "10", rate_deck: sold } });
  await call(tenant, `${prefix}12`);
  carrier.stop();
  return { tenant, sold, bought, prefix };
}

test("a dearer rate sheet shows the call that it stops, and then what is sold below cost", async ({ page, logIn }) => {
  const { tenant, sold, bought, prefix } = await sellCall();
  const year = new Date().getFullYear() + 1;
  await logIn("operator", { path: `/rate-decks/${bought}/import` });
  const chooser = page.waitForEvent("filechooser");
  await button(page, "Choose file").click();
  const buffer = Buffer.from(`code,rate,pulse\n${prefix.slice(1)},0.65,60\n`);
  await (await chooser).setFiles({ name: "rates.csv", mimeType: "text/csv", buffer });
  await page.getByLabel("Effective from").fill(`${year}-04-01T00:00`);
  await button(page, "Continue").click();
  await button(page, "Preview changes").click();
  await expect(summary(page)).toContainText(/1 call of 1 customer would be refused\..*margin would fall by \$0\.40/);
  await inspect(page, "rate-sheet");

  await button(page, "Show the effect").click();
  await expect(review(page).getByRole("table", { name: "Affected customers" })).toContainText(tenant);
  const row = review(page).getByRole("row", { name: "Below cost" });
  await expect(row.getByRole("link")).toHaveAttribute("href", new RegExp(`^/t/${tenant}/history/.`));
  await inspect(page, "affected");
  await page.keyboard.press("Escape");
  await button(page, "Apply rates").click();
  await expect(page.getByText("1 rate imported")).toBeVisible();

  await openTab(page, "Reports", "Sold below cost");
  await expect(page.getByText("Nothing is sold below cost")).toBeVisible();
  await page.getByLabel("With the rates of").fill(`${year}-04-01`);
  await expect(page.getByRole("row", { name: sold })).toContainText(/\$0\.60.*\$0\.65.*Refused/);
  await inspect(page, "below-cost");
});

test("a dated price rise shows its margin, and the customer sees it coming", async ({ page, logIn }) => {
  const { tenant, sold } = await sellCall();
  const year = new Date().getFullYear() + 1;
  await logIn("operator", { path: `/rate-decks/${sold}?tab=settings` });
  await button(page, "Add price change").click();
  await page.getByLabel("First day").fill(`${year}-04-01`);
  await page.getByRole("textbox", { name: "Percentage" }).fill("5");
  await expect(summary(page)).toContainText("The margin would rise by $0.03.");
  await inspect(page, "price-change");
  await button(page, "Save").click();
  await review(page).getByLabel("Try the calls from").fill(`${year}-01-15`);
  await expect(review(page)).toContainText("tried, and none would change.");
  await button(page, "Save this change").click();
  await expect(page.getByText("Rate deck saved")).toBeVisible();

  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/billing` });
  await expect(page.getByText(`From Apr 1, ${year}, call prices rise by 5%.`)).toBeVisible();
});

test("an administrator sees what call barring stops, without money", async ({ page, logIn }) => {
  const { tenant } = await sellCall();
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/extensions/101?tab=settings` });
  await page.getByRole("textbox", { name: "Call barring" }).fill("deny +354.");
  await button(page, "Save").click();
  await expect(review(page)).toContainText("1 call would be refused.");
  await expect(review(page)).not.toContainText(/\$|margin|bought/);
  await button(page, "Keep editing").click();
  await expect(review(page)).toHaveCount(0);
  expect((await api.get<Schemas["Extension"]>(`/v1/tenants/${tenant}/extensions/101`)).call_barring ?? []).toEqual([]);
});

test("a new destination asks first, unless the replay fails or is slow", async ({ page, logIn }) => {
  const tenant = await makeTenant();
  const url = `/v1/tenants/${tenant}/numbers/600`;
  await api.put(`/v1/tenants/${tenant}/extensions/103`, { name: "Cy", password: SIP_PASSWORD });
  await api.put(`/v1/tenants/${tenant}/ring-groups/desk`, { members: [{ to: "102" }] });
  await api.put(url, { to: { ring_group: "desk" } });
  await call(tenant, "600");
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/numbers/600` });
  const routeTo = async (name: string) => {
    await choose(page, "Destination", new RegExp(name));
    await button(page, "Save").click();
  };
  const expectSaved = async (to: object) => {
    await expect.poll(() => api.get(url)).toMatchObject({ to });
    await expect(summary(page)).toHaveCount(0);
  };

  await routeTo("Cy");
  await expect(review(page)).toContainText("1 call would take another route.");
  await expect(review(page).getByRole("row", { name: "Rerouted" })).toContainText(/Ben.*Cy/);
  await page.setViewportSize({ width: 390, height: 800 });
  await inspect(page, "rerouted-phone");
  await button(page, "Save this change").click();
  await expectSaved({ extension: "103" });

  await page.route("**/impact", (route) => route.fulfill({ status: 500, json: {} }));
  await routeTo("Ben");
  await expectSaved({ extension: "102" });

  await page.route("**/impact", () => undefined);
  await routeTo("Cy");
  await button(page, "Save without waiting").click();
  await expectSaved({ extension: "103" });
});
