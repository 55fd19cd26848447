import { readFile } from "node:fs/promises";
import type { Page } from "@playwright/test";
import { SIP_PASSWORD, type Schemas, TANDEM_URL, choose, expect, openTab, phoneText, test, unique } from "../fixtures";
import { placeCall, startCarrier } from "../support/sipPeers.ts";

const uniqueNumber = () => `+3545${String(Math.random()).slice(2, 8)}`;

const dial = (tenant: string, number: string, dialled: string) => {
  const node = new URL(TANDEM_URL).hostname;
  return placeCall({ node, domain: `${tenant}.example.com`, number, password: SIP_PASSWORD }, dialled);
};

const CALL_FIELDS = "direction,from,from_name,to,to_name,status,cause,sip_code,billed_s,cost,currency,account_code";

async function exported(page: Page, button: string): Promise<string[][]> {
  const download = page.waitForEvent("download");
  await page.getByRole("button", { name: button }).click();
  const lines = (await readFile(await (await download).path(), "utf8")).trim().split(/\r?\n/);
  return lines.map((line) => line.split(","));
}

test("an operator finds out why a call failed", async ({ page, api, makeTenant, logIn }) => {
  const [tenant, trunk, number] = [await makeTenant(), unique("carrier"), uniqueNumber()];
  const carrier = await startCarrier("503 No circuit");
  await api.put(`/v1/trunks/${trunk}`, { proxy: carrier.proxy, prefixes: [number] });
  await logIn("operator", { path: "/cdrs" });
  expect(await dial(tenant, "101", number)).toBe(503);
  carrier.stop();

  await page.keyboard.press("Control+k");
  await page.getByRole("combobox", { name: "Search everything" }).fill(number.replace("+354", "00354 "));
  await page.getByRole("option", { name: "Call records of 00354" }).click();
  await expect(page.getByRole("searchbox", { name: "Search call records" })).toHaveValue(number.slice(1));
  await expect(page.getByRole("row", { name: tenant })).toBeVisible();
  const [header, record] = await exported(page, "Export CSV");
  expect(header?.join()).toBe(`start,tenant,${CALL_FIELDS},trunk,carrier_cost,carrier_currency`);
  expect(record).toEqual(expect.arrayContaining([tenant, "503"]));
  expect((await exported(page, "Export all fields"))[0]).toContain("carriers");

  await page.getByRole("searchbox", { name: "Search call records" }).clear();
  await page.getByRole("textbox", { name: "Exact number" }).fill(number);
  const row = page.getByRole("row", { name: tenant });
  await expect(row).toContainText("Unreachable");
  await row.getByRole("link").first().click();
  const summary = page.getByRole("region", { name: "Why did this call fail?" });
  await expect(summary).toContainText(`The carrier ${trunk} refused the call with 503 Service Unavailable.`);
  await expect(page.getByRole("region", { name: "Timeline" })).toContainText(`Carrier ${trunk}: 503`);

  const ladder = page.getByRole("region", { name: "SIP ladder" });
  const withCarrier = ladder.getByRole("button", { name: /Carrier/ });
  await expect(withCarrier.first()).toContainText("INVITE");
  await withCarrier.filter({ hasText: "503 No circuit" }).first().click();
  await expect(ladder).toContainText("SIP/2.0 503 No circuit");

  await page.goto(`/t/${tenant}/route-tester`);
  await choose(page, "Calling extension", "101");
  await page.getByRole("textbox", { name: "Dialled number" }).fill("102");
  await page.getByRole("button", { name: "Test route" }).click();
  await expect(page.getByText("The called extension had no registered phone.")).toBeVisible();
  await api.delete(`/v1/trunks/${trunk}`);
});

test("an administrator exports last week's calls of one extension", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  await api.put(`/v1/tenants/${tenant}/extensions/103`, { name: "Cy", password: SIP_PASSWORD });
  await dial(tenant, "101", "102");
  await dial(tenant, "102", "103");
  await dial(tenant, "103", "101");
  await logIn("tenant_admin", { tenant });
  await openTab(page, "Calls", "Call records");
  const rows = page.getByRole("row", { name: "Phone not registered" });
  await expect(rows).toHaveCount(3);

  await choose(page, "Period", "Custom dates");
  await page.getByLabel("Last day").fill("2020-01-31");
  await expect(page.getByText("No calls match these filters")).toBeVisible();
  await choose(page, "Period", "Last 7 days");
  await choose(page, "Extension", "101");
  await expect(rows).toHaveCount(2);

  const [header = [], ...records] = await exported(page, "Export CSV");
  expect(header.join()).toBe(`start,${CALL_FIELDS}`);
  const [all] = await exported(page, "Export all fields");
  expect(all).toEqual(expect.arrayContaining([...header, "id", "mos_x100", "pdd_ms"]));
  const parties = records.map((record) => [record[header.indexOf("from")], record[header.indexOf("to")]]);
  expect(parties).toEqual([
    ["103", "101"],
    ["101", "102"],
  ]);
});

test("an administrator follows a refused call to its fraud block, and lifts it", async ({
  page,
  api,
  makeTenant,
  logIn,
}) => {
  const deck = unique("retail");
  await api.put(`/v1/rate-decks/${deck}`, { currency: "USD", rates: [{ prefix: "+44", per_minute: "0.01" }] });
  const tenant = await makeTenant({ account: { balance: "10", rate_deck: deck } });
  // The limit of concurrent calls is also the extension's calls per second, which the attempts must not reach.
  await api.put(`/v1/tenants/${tenant}/extensions/101`, { name: "Ann", password: SIP_PASSWORD, calls: 100 });
  // A number that no trunk takes is unknown, not barred. No call reaches this trunk.
  await api.put(`/v1/trunks/${unique("carrier")}`, { proxy: "sip:127.0.0.1:9", prefixes: ["+44909", "+4420794600"] });
  const blocks = async () => (await api.get<Schemas["List_BlockView"]>(`/v1/tenants/${tenant}/blocks`)).items;
  // Ten attempts in a minute to a barred number block the extension.
  await expect.poll(() => dial(tenant, "101", "+449098790000").then(blocks), { intervals: [0] }).toHaveLength(1);
  await dial(tenant, "101", "+442079460000");

  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/cdrs` });
  await page.getByRole("row", { name: "Blocked for fraud" }).getByRole("link").first().click();
  await page.getByRole("link", { name: "Open the account" }).click();
  await page.getByRole("row", { name: "barred numbers" }).getByRole("button", { name: "Unblock" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Unblock" }).click();
  await expect(page.getByRole("heading", { name: "Fraud blocks" })).toHaveCount(0);
  expect(await blocks()).toEqual([]);
});

test("an operator hangs up a recorded call, refunds it and plays it", async ({ page, api, makeTenant, logIn }) => {
  const [deck, trunk, number] = [unique("retail"), unique("carrier"), uniqueNumber()];
  const rates = [{ prefix: "+354", per_minute: "0", connect: "0.50" }];
  await api.put(`/v1/rate-decks/${deck}`, { currency: "ISK", rates });
  const tenant = await makeTenant({ currency: "ISK", account: { balance: "10", rate_deck: deck }, recording: {} });
  await api.put(`/v1/tenants/${tenant}/extensions/103`, { password: SIP_PASSWORD, record: "always" });
  const carrier = await startCarrier("200 OK");
  await api.put(`/v1/trunks/${trunk}`, { proxy: carrier.proxy, prefixes: [number] });
  await logIn("operator", { path: "/live-calls" });
  expect(await dial(tenant, "103", number)).toBe(200);

  const row = page.getByRole("row", { name: tenant });
  // The call needs some length to have a recording.
  await expect(row.getByRole("cell", { name: /^0:(0[2-9]|[1-5]\d)$/ })).toBeVisible();
  await row.getByRole("link").first().click();
  await page.getByRole("region", { name: "This call is active" }).getByRole("button", { name: "Hang up" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Hang up" }).click();
  await expect(page.getByText("An administrator or a supervisor ended the call.")).toBeVisible();
  const quality = page.getByRole("region", { name: "Audio quality" });
  await expect(quality.getByRole("row", { name: "Caller" })).toContainText("%");
  await expect(quality.getByRole("row", { name: "Callee" })).toContainText("No audio arrived");
  await expect(page.getByRole("button", { name: /BYE.*to Carrier/ }).first()).toBeVisible();

  await page.getByRole("button", { name: "Refund call" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Refund" }).click();
  await expect(page.getByRole("dialog")).toHaveCount(0);
  expect(await api.get(`/v1/tenants/${tenant}/ledger`)).toMatchObject({
    items: [{ kind: "refund", amount: "0.50", balance: "10.00" }, { kind: "call" }, { kind: "opening" }],
  });

  const callPage = new URL(page.url()).pathname;
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/recordings` });
  await page.getByRole("row", { name: phoneText(number) }).getByRole("button", { name: "Play" }).click();
  const player = page.getByRole("row", { name: phoneText(number) }).getByLabel(/^recording of/);
  await expect.poll(() => player.evaluate((audio: HTMLAudioElement) => audio.currentTime)).toBeGreaterThan(0);
  await logIn("operator", { path: callPage });
  await expect(page.getByRole("region", { name: "Recording" }).getByRole("button", { name: "Play" })).toBeVisible();
  carrier.stop();
  await api.delete(`/v1/trunks/${trunk}`);
});
