import { fileURLToPath } from "node:url";
import { type Schemas, choose, expect, test as base, unique } from "../fixtures";
import { LOOPBACK, freePort, startSipp } from "./sipp";

const test = base.extend<{ carrier: { trunk: string; proxy: string } }>({
  // SIPp plays the carrier's registrar. The trunk is deleted afterwards, so that it raises no alert.
  carrier: async ({ api }, provide) => {
    const [trunk, port] = [unique("trunk"), await freePort()];
    const sipp = await startSipp(port, ["-sf", fileURLToPath(new URL("registrar.xml", import.meta.url))]);
    await provide({ trunk, proxy: `sip:${LOOPBACK}:${port}` });
    await api.delete(`/v1/trunks/${trunk}`).finally(() => sipp.kill("SIGKILL"));
  },
});

test("an operator adds a trunk from a preset and sees it register", async ({ page, api, logIn, carrier }) => {
  const field = (name: string) => page.getByLabel(name, { exact: true });
  await logIn("operator", { path: "/trunks" });
  await page.getByRole("link", { name: "Add trunk" }).first().click();
  await page.getByRole("radio", { name: "Account with PAI" }).click();
  await page.getByRole("textbox", { name: /^Name/ }).fill(carrier.trunk.toUpperCase().replace("-", " "));
  await page.getByRole("textbox", { name: "SIP proxy" }).fill(carrier.proxy);
  await page.getByRole("combobox", { name: "Outbound prefixes" }).fill("99901");
  await page.getByRole("switch", { name: "Register with the carrier" }).check();
  await page.getByRole("button", { name: "Add trunk" }).click();
  await expect(page.getByText("These settings need a user name.")).toBeVisible();

  await field("User name").fill("provider");
  await field("Password").fill("a-wrong-password");
  await page.getByRole("button", { name: "Add trunk" }).click();
  await expect(page.getByText("The carrier refuses the user name or password (SIP 403).")).toBeVisible();

  await page.getByRole("link", { name: "Edit" }).click();
  await field("Password").fill("carrier-secret");
  await page.getByRole("button", { name: "Save" }).click();
  await expect(page.getByText("Registered", { exact: true })).toBeVisible();
  await expect(page.getByText("A registration does not admit the carrier's calls.")).toBeVisible();
  expect(await api.get<Schemas["Trunk"]>(`/v1/trunks/${carrier.trunk}`)).toMatchObject({
    preset: "account_pai",
    prefixes: ["+99901"],
    auth: { username: "provider", register: true },
    registration: "registered",
  });
});

test("an operator chooses, keeps and removes a TLS trunk's client certificate", async ({ page, api, logIn }) => {
  const [name, host] = [unique("trunk"), `${LOOPBACK}:${await freePort()}`];
  const url = `/v1/trunks/${name}`;
  const field = page.getByRole("combobox", { name: "Client certificate" });
  const proxy = page.getByRole("textbox", { name: "SIP proxy" });
  const saved = async (): Promise<string | undefined> => {
    await page.getByRole("button", { name: "Save" }).click();
    await expect(page.getByRole("link", { name: "Edit" })).toBeVisible();
    return (await api.get<Schemas["Trunk"]>(url)).client_certificate ?? undefined;
  };
  await api.put(url, { proxy: `sip:${host}` });
  await logIn("operator", { path: `/trunks/${name}/edit` });
  await expect(proxy).toBeVisible();
  await expect(field).toBeHidden();
  await proxy.fill(`sip:${host};transport=tls`);
  await choose(page, "Client certificate", "No certificate");
  expect(await saved()).toBe("none");

  await api.put(url, { proxy: `sips:${host}`, client_certificate: "sbc.example.com" });
  await page.goto(`/trunks/${name}/edit`);
  await expect(field).toHaveValue("sbc.example.com");
  await page.getByRole("textbox", { name: "Channels" }).fill("10");
  expect(await saved()).toBe("sbc.example.com");

  await page.getByRole("link", { name: "Edit" }).click();
  await choose(page, "Client certificate", /^Default/);
  expect(await saved()).toBeUndefined();
  await api.delete(url);
});

/** Tandem does not recognise the header of the prices, and refuses to guess whether "Tax" changes them. */
const SHEET = `Destination,Dial code,Wholesale A,Increment,Tax
Germany,49,0.028,60/1,0.19
Germany Berlin,4930,0.0125,60/1,0.19
United Kingdom,44,0.01,1/1,0.20
`;

test("an operator imports a rate sheet, browses its rates and withdraws it", async ({ page, api, logIn }) => {
  const deck = unique("deck");
  const versions = async () => (await api.get<{ items: unknown[] }>(`/v1/rate-decks/${deck}/versions`)).items;
  const rates = page.getByRole("table", { name: "Rates" });
  await logIn("operator", { path: "/rate-decks" });
  await page.getByRole("button", { name: "Add rate deck" }).first().click();
  await page.getByRole("textbox", { name: /^Name/ }).fill(deck.toUpperCase().replace("-", " "));
  await choose(page.getByRole("dialog"), "Currency", "EUR");
  await page.getByRole("button", { name: "Create rate deck" }).click();
  await page.getByRole("button", { name: "Add rate", exact: true }).click();
  await page.getByRole("textbox", { name: "Prefix" }).fill("+49");
  await page.getByRole("textbox", { name: "Price per minute" }).fill("0.02");
  await page.getByRole("button", { name: "Save" }).click();
  await expect(rates).toContainText("€0.02");

  await page.getByRole("link", { name: "Import rate sheet" }).click();
  const chooser = page.waitForEvent("filechooser");
  await page.getByRole("button", { name: "Choose file" }).click();
  await (await chooser).setFiles({ name: "january.csv", mimeType: "text/csv", buffer: Buffer.from(SHEET) });
  await page.getByRole("button", { name: "Continue" }).click();
  await expect(page.getByRole("button", { name: "Use the proposed mapping" })).toBeVisible();
  await choose(page, "Read Wholesale A as", "Price per minute");
  await page.getByRole("button", { name: "Skip “Tax”" }).click();
  await page.getByRole("checkbox", { name: "Remember this mapping" }).check();
  await page.getByRole("button", { name: "Preview changes" }).click();
  await expect(page.getByRole("group", { name: "Newly priced" })).toContainText("1");
  await expect(page.getByRole("row", { name: "+4930" })).toContainText(/€0\.02 per minute.*€0\.0125 per minute/);
  await expect(page.getByRole("group", { name: "Price increases" })).toContainText("1");
  expect(await versions()).toEqual([]);

  await page.getByRole("button", { name: "Apply rates" }).click();
  await expect(rates.getByRole("row")).toHaveCount(4);
  await page.getByRole("searchbox", { name: "Search rates" }).fill("+44");
  await expect(rates.getByRole("row")).toHaveText([/Prefix/, /United Kingdom.*€0\.01/]);
  await page.getByRole("textbox", { name: "Price lookup" }).fill("+49 30 123456");
  await expect(page.getByText("Prefix +4930: €0.0125 per minute, billed 60/1")).toBeVisible();
  const { import_map } = await api.get<Schemas["RateDeck"]>(`/v1/rate-decks/${deck}`);
  expect(import_map).toEqual(["per_minute=Wholesale A", "ignore=Tax"]);

  await page.getByRole("tab", { name: "Versions" }).click();
  await page.getByRole("button", { name: "Withdraw" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Withdraw" }).click();
  await expect(page.getByText("No imported versions")).toBeVisible();
  expect(await versions()).toEqual([]);
});

test("the preview shows removed prefixes, ignored columns and a scheduled version", async ({ page, api, logIn }) => {
  const deck = unique("deck");
  const rates = Object.entries({ "+44": "0.01", "+4477": "0.031", "+225": "0.2" });
  await api.put(`/v1/rate-decks/${deck}`, {
    currency: "EUR",
    rates: rates.map(([prefix, per_minute]) => ({ prefix, per_minute })),
  });
  const preview = async (sheet: string, since = "") => {
    await page.getByRole("link", { name: "Import rate sheet" }).click();
    const chooser = page.waitForEvent("filechooser");
    await page.getByRole("button", { name: "Choose file" }).click();
    await (await chooser).setFiles({ name: "rates.csv", mimeType: "text/csv", buffer: Buffer.from(sheet) });
    await page.getByLabel("Effective from").fill(since);
    await page.getByRole("button", { name: "Continue" }).click();
    await page.getByRole("button", { name: "Preview changes" }).click();
  };
  const year = new Date().getFullYear() + 2;
  await logIn("operator", { path: `/rate-decks/${deck}` });
  await preview("Prefix,Rate\n44,0.02\n", `${year}-01-05T00:00`);
  await page.getByRole("button", { name: "Apply rates" }).click();

  await preview("Destination,Prefix,Rate,Comment\nUK,44,0.01,Fixed\n");
  await expect(page.getByRole("row", { name: "+4477" })).toContainText("Removed, falls back to +44");
  await expect(page.getByRole("row", { name: "+225" })).toContainText("Removed, no longer callable");
  await expect(page.getByRole("group", { name: "Removed or barred" })).toContainText("1");
  await expect(page.getByText("removes 1 prefix whose numbers fall back")).toBeVisible();
  await expect(page.getByText("The column “Comment” is not imported.")).toBeVisible();

  const warning = page.getByRole("alert").filter({ hasText: "A scheduled version will replace these rates" });
  await expect(warning).toContainText(`Jan 5, ${year}`);
  await warning.getByRole("button", { name: "Withdraw" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Withdraw" }).click();
  await expect(warning).toHaveCount(0);
  expect(await api.get(`/v1/rate-decks/${deck}/versions`)).toMatchObject({ items: [] });
  await expect(page.getByRole("button", { name: "Apply rates" })).toBeEnabled();
});

test("an operator adds a price by origin and bars a prefix", async ({ page, api, logIn }) => {
  const deck = unique("deck");
  await api.put(`/v1/rate-decks/${deck}`, { currency: "EUR", rates: [{ prefix: "+49", per_minute: "0.03" }] });
  const rows = page.getByRole("table", { name: "Rates" }).getByRole("row");
  const add = async (prefix: string) => {
    await page.getByRole("button", { name: "Add rate", exact: true }).click();
    await page.getByRole("textbox", { name: "Prefix" }).fill(prefix);
  };
  await logIn("operator", { path: `/rate-decks/${deck}` });
  await add("+49");
  await page.getByRole("textbox", { name: "Price per minute" }).fill("0.008");
  await page.getByRole("combobox", { name: "Origins" }).fill("33");
  await page.getByRole("button", { name: "Save" }).click();
  await expect(rows).toHaveText([/Prefix/, /All.*€0\.03/, /From \+33.*€0\.008/]);

  await add("+49900");
  await page.getByRole("switch", { name: "Barred" }).check();
  await page.getByRole("button", { name: "Save" }).click();
  await expect(rows.last()).toContainText(/\+49900.*Barred/);
});
