import type { Page } from "@playwright/test";
import { SIP_PASSWORD, type Schemas, TANDEM_URL, choose, expect, openTab, test, unique } from "../fixtures.ts";
import { api, makeTenant } from "../support/cluster.ts";
import { inspect, shot } from "../support/shot.ts";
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
  await expect(page.getByRole("table", { name: "Newly sold below cost" })).toContainText(sold);
  await button(page, "Apply rates").click();
  const question = page.getByRole("dialog", { name: "Apply these rates?" });
  await expect(question).toContainText("1 destination would be sold below cost.");
  await shot(page, "rate-sheet-consent");
  await question.getByRole("button", { name: "Apply rates" }).click();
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

  const note_messages = [{ code: "replay_cut_short", text: "", params: {} }];
  const counts = { calls_tried: 1, refused: 0, rerouted: 0, admitted: 0, repriced: 0 };
  const json = { ...counts, tenants: [], calls: [], notes: [], note_messages };
  await page.route("**/impact", (route) => route.fulfill({ json }));
  await routeTo("Ben");
  await expect(review(page)).toContainText("The time ran out, so this result is incomplete.");
  await button(page, "Keep editing").click();
  await page.reload();

  await page.route("**/impact", (route) => route.fulfill({ status: 500, json: {} }));
  await routeTo("Ben");
  await expectSaved({ extension: "102" });

  await page.route("**/impact", () => undefined);
  await routeTo("Cy");
  await button(page, "Save without waiting").click();
  await expectSaved({ extension: "103" });
});

async function addSpecialPrice(page: Page, prefix: string, price: string): Promise<void> {
  await button(page, "Special prices").click();
  await page.getByRole("textbox", { name: "Prefix" }).fill(prefix);
  await page.getByRole("textbox", { name: "Price per minute" }).fill(price);
  await expect(page.getByRole("dialog").getByText("Usual price", { exact: true })).toBeVisible();
}

const deckOf = async (tenant: string) => (await api.get<Schemas["Tenant"]>(`/v1/tenants/${tenant}`)).account?.rate_deck;

test("a special price covers its whole prefix, and leaves all else as it was", async ({ page, logIn }) => {
  const { tenant, sold, prefix } = await sellCall();
  const rates = [
    { prefix, per_minute: "0.60", increments: "60/60" },
    { prefix: `${prefix}1`, per_minute: "0.70", increments: "60/60", connect: "0.01" },
    { prefix: `${prefix}9`, barred: true },
    { prefix: "+33", per_minute: "0.10" },
  ];
  await api.put(`/v1/rate-decks/${sold}`, { currency: "USD", rates, below_cost: true });
  const explain = (to: string) =>
    api.get<Schemas["ExplainedView"]>(`/v1/tenants/${tenant}/explain?from=101&to=${encodeURIComponent(to)}`);
  const findings = async (to: string) => (await explain(to)).steps.map(({ found }) => found).join("\n");
  const before = await api.get<Schemas["Tenant"]>(`/v1/tenants/${tenant}`);
  await logIn("operator", { path: `/t/${tenant}` });
  await inspect(page, "customer");
  await addSpecialPrice(page, prefix, "0.15");
  const dialog = page.getByRole("dialog", { name: /^Special prices of/ });
  await expect(dialog.getByRole("switch", { name: "Also for 1 longer prefix" })).toBeChecked();
  await expect(dialog).toContainText(`These stay barred: ${prefix}9`);
  await expect(dialog).toContainText("Revenue would fall by $0.55.");
  await inspect(page, "special-price");
  await button(page, "Save special price").click();
  await expect(review(page)).toContainText("Connected at a loss");
  await inspect(page, "special-price-effect");
  await button(page, "Save this change").click();
  await expect(dialog).toBeHidden();
  const account = { ...before.account, rate_deck: `special-${tenant}` };
  expect(await api.get(`/v1/tenants/${tenant}`)).toEqual({ ...before, account });
  for (const end of ["12", "22"]) expect(await findings(prefix + end)).toContain("0.15");
  expect((await explain(`${prefix}12`)).decision.outcome).toBe("trunk");
  expect((await explain(`${prefix}92`)).decision.outcome).toBe("refused");

  await addSpecialPrice(page, "336", "0.05");
  await button(page, "Save special price").click();
  await expect(dialog).toBeHidden();
  expect(await findings("+33612345678")).toContain("0.05");
  expect(await findings("+33112345678")).toContain("0.10");
  await button(page, "Special prices").click();
  await expect(dialog.getByRole("row", { name: prefix })).toContainText("Also for 1 longer prefix");
  await inspect(page, "special-prices");
  for (const removed of ["+336", prefix]) {
    await button(page, `Remove ${removed}`).click();
    await expect(page.getByRole("dialog", { name: /^Remove the/ })).toContainText(/would/);
    await shot(page, "special-price-removal");
    await button(page, "Remove").click();
    await expect(button(page, `Remove ${removed}`)).toHaveCount(0);
  }
  await expect.poll(() => deckOf(tenant)).toBe(sold);
  await expect.poll(() => itemsOf(`/v1/rate-decks?q=special-${tenant}`)).toEqual([]);
});

test("a reseller's special price builds on its own deck, and a fifth markup is refused", async ({ page, logIn }) => {
  const list = unique("list");
  await api.put(`/v1/rate-decks/${list}`, { currency: "USD", rates: [{ prefix: "+44", per_minute: "0.10" }] });
  const reseller = await makeTenant({ account: { balance: "10", rate_deck: list } });
  const chain = [1, 2, 3, 4].map((nth) => `${reseller}.${nth}x`);
  for (const [index, name] of chain.entries()) {
    const markup = { on: chain[index - 1] ?? list, percent: "10" };
    await api.put(`/v1/rate-decks/${name}`, { currency: "USD", reseller, markup });
  }
  const customerOn = (rate_deck = "") => makeTenant({ reseller, account: { balance: "10", rate_deck } });
  const [own, deep, plain] = [await customerOn(chain[0]), await customerOn(chain[3]), await customerOn(list)];
  await logIn("reseller", { tenant: reseller, path: `/t/${own}` });
  await addSpecialPrice(page, "+447", "0.20");
  await expect(page.getByRole("group", { name: "Effect on calls" })).not.toContainText("Trying");
  await inspect(page, "special-price-reseller");
  await button(page, "Save special price").click();
  await expect.poll(() => deckOf(own)).toBe(`${reseller}.special-${own}`);

  await page.goto(`/t/${deep}`);
  await addSpecialPrice(page, "+447", "0.20");
  await button(page, "Save special price").click();
  await expect(page.getByRole("dialog")).toContainText("ends a chain of four markups");
  await page.goto(`/t/${plain}`);
  await button(page, "Special prices").click();
  await expect(page.getByRole("dialog")).toContainText("Special prices build on a rate deck of your own.");
  await shot(page, "special-price-no-deck");
});

test("a holiday list, a call flow and a deletion show their effect", async ({ page, logIn }) => {
  const { tenant, bought } = await sellCall();
  const at = `/v1/tenants/${tenant}`;
  await api.put(`${at}/holiday-lists/closed`, { country: "GB" });
  await api.put(`${at}/flows/main`, { start: "ben", steps: { ben: { dial: { to: ["102"] } } } });
  await api.put(`${at}/numbers/600`, { to: { flow: "main" } });
  await call(tenant, "600");
  await expect.poll(async () => (await itemsOf(`${at}/cdrs`)).length).toBeGreaterThan(1);
  const effect = page.getByRole("dialog").getByRole("group", { name: "Effect on calls" });

  await logIn("operator", { path: `/trunks/${bought}` });
  await button(page, "Delete").click();
  await expect(effect).toContainText("1 call of 1 customer would be refused.");
  await inspect(page, "delete-trunk");
  await page.goto(`/t/${tenant}/numbers/600`);
  await button(page, "Delete").click();
  await expect(effect).toContainText(/1 call would/);
  await inspect(page, "delete-number");

  await page.goto(`/t/${tenant}/hours`);
  await button(page, "Edit").click();
  await page.getByRole("dialog").getByRole("textbox", { name: "Name" }).first().fill("Closed days");
  await expect(effect).toContainText("tried, and none would change.");
  await inspect(page, "holiday-list");
  await button(page, "Save").click();
  await expect(page.getByText("Holiday list saved")).toBeVisible();

  await page.goto(`/t/${tenant}/flows/main`);
  await page.getByRole("main").getByText("ben", { exact: true }).first().click();
  await choose(page, "Extensions", /Ann/);
  await button(page, "Review and save").click();
  await expect(effect).toContainText("1 call would take another route.");
  await inspect(page, "flow-review");
  await button(page, "Save call flow").click();
  await button(page, "Save this change").click();
  await expect(page.getByText("Call flow saved")).toBeVisible();
});
