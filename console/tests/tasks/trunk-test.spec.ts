import { randomInt } from "node:crypto";
import type { Locator, Page } from "@playwright/test";
import { SETTING_LABELS } from "../../src/carriers/trunks/settingLabels.ts";
import { type Schemas, TANDEM_URL, choose, expect, phoneText, test as base, unique } from "../fixtures.ts";
import { LOOP_HOST, startLoopCarrier } from "../support/loopCarrier.ts";
import { inspect } from "../support/shot.ts";
import { startCarrier } from "../support/sipPeers.ts";

interface Setup {
  /** The trunk's name, and its path in the API. The test creates it. */
  name: string;
  url: string;
  proxy: string;
  did: string;
}

const test = base.extend<{ setup: Setup }>({
  // The carrier refuses every call. The trunk is deleted afterwards, so that it raises no alert.
  setup: async ({ api, makeTenant }, provide) => {
    const [name, did] = [unique("trunk"), `+44113${randomInt(1_000_000, 10_000_000)}`];
    await api.put(`/v1/tenants/${await makeTenant()}/numbers/${did}`, { to: { extension: "101" } });
    const { proxy, stop } = await startCarrier("403 Forbidden");
    await provide({ name, url: `/v1/trunks/${name}`, proxy, did });
    await api.delete(`/v1/trunks/${name}`).finally(stop);
  },
});

const button = (scope: Page | Locator, name: string | RegExp): Locator => scope.getByRole("button", { name });
const textbox = (page: Page, name: string): Locator => page.getByRole("textbox", { name });
const select = (page: Page, name: string): Locator => page.getByRole("combobox", { name, exact: true });
const check = (page: Page, name: string): Locator => page.getByRole("listitem", { name, exact: true });

async function save(page: Page): Promise<void> {
  await button(page, "Save").click();
  await expect(page.getByRole("region", { name: "Health" })).toBeVisible();
}

test("adding a trunk ends with its test, whose failure leads to a setting", async ({ page, logIn, setup }) => {
  await logIn("operator", { path: "/trunks/new" });
  await page.getByRole("radio", { name: "Single PBX" }).click();
  await page.getByRole("textbox", { name: /^Name/ }).fill(setup.name);
  await textbox(page, "SIP proxy").fill(setup.proxy);
  await button(page, "Add trunk").click();
  const step = page.getByRole("region", { name: "Last step: test the trunk" });
  await expect(step).toContainText("The trunk refuses inbound calls");
  await select(page, "DID").fill("+44 113 000 0000");
  await button(step, "Start test").click();
  await expect(step).toContainText("is not a DID of this cluster");
  await select(page, "DID").fill(setup.did.slice(-7));
  await page.getByRole("option", { name: phoneText(setup.did) }).click();
  await inspect(page, "last-step");
  await button(step, "Start test").click();

  const connect = check(page, "Call from each node");
  await expect(connect).toContainText(/Failed.*gets 403 Forbidden.*Remedy/, { timeout: 90_000 });
  await expect(check(page, "Move to another node")).toContainText("Skipped");
  await expect(button(page, /^Failed/)).toContainText(/\d+ calls/);
  await button(connect, "SIP ladder").click();
  await button(connect, /403 Forbidden from Carrier/).first().click();
  await expect(connect).toContainText("SIP/2.0 403 Forbidden");
  await inspect(page, "failed");

  await connect.getByRole("link", { name: "Edit Domain in From" }).click();
  await expect(textbox(page, "Domain in From")).toBeFocused();
  await page.keyboard.type("pbx.example.com");
  await save(page);
  await button(page, "Run test").click();
  await expect(select(page, "DID")).toHaveValue(phoneText(setup.did));
  await button(page, "Start test").click();
  await expect(button(page, /^Failed/)).toHaveCount(2, { timeout: 90_000 });
  await button(connect, "SIP ladder").click();
  await button(connect, /INVITE/).first().click();
  await expect(connect).toContainText("@pbx.example.com");
});

test("an operator sets and removes what a strict carrier needs", async ({ page, api, logIn, setup }) => {
  const { name, url, proxy, did } = setup;
  await api.put(url, { proxy, preset: "uk" });
  await logIn("operator", { path: `/trunks/${name}/edit` });
  await choose(page, "Send SIP from", "The registered address");
  await button(page, "Save").click();
  await expect(page.getByText("Turn on “Register with the carrier”")).toBeVisible();
  await choose(page, "Send SIP from", "One fixed address");
  await textbox(page, "Fixed address").fill("no-address");
  await button(page, "Save").click();
  await expect(textbox(page, "Fixed address")).toHaveAttribute("aria-invalid", "true");

  const source = new URL(TANDEM_URL).hostname;
  const choices = {
    "Add user=phone": "Never",
    "Asserted number": "The presented caller ID",
    "Location of the caller ID": "P-Asserted-Identity",
    "Hosts for requests in a dialog": "Any public host",
  };
  await textbox(page, "Fixed address").fill(source);
  for (const [label, option] of Object.entries(choices)) await choose(page, label, option);
  await textbox(page, "Domain in From").fill("pbx.example.com");
  await textbox(page, "Calls per second").fill("5");
  await page.getByRole("switch", { name: "Repeat the trunk test" }).check();
  await select(page, "DID").fill(did);
  await textbox(page, "Daily call limit").fill("50");
  await textbox(page, "Daily cost limit").fill("0,5");
  await inspect(page, "form");
  await save(page);
  const settings = {
    source,
    user_phone: false,
    asserts: "presented",
    caller_in: "pai",
    dialog_hosts: "any",
    from_domain: "pbx.example.com",
    calls_per_second: 5,
    test: { did, every: "1h", daily_calls: 50, daily_cost: expect.stringMatching(/^0\.50*$/) },
  };
  expect(await api.get(url)).toMatchObject(settings);

  await page.getByRole("link", { name: "Edit", exact: true }).click();
  for (const label of ["Send SIP from", ...Object.keys(choices)]) {
    await select(page, label).locator("..").getByLabel("Clear").click();
  }
  await textbox(page, "Domain in From").clear();
  await textbox(page, "Calls per second").clear();
  await page.getByRole("switch", { name: "Repeat the trunk test" }).uncheck();
  await save(page);
  expect(Object.keys(await api.get<Schemas["Trunk"]>(url)).filter((key) => key in settings)).toEqual([]);
});

test("each setting that a remedy can name has a field", async ({ page, api, logIn, setup }) => {
  await api.put(setup.url, { proxy: setup.proxy });
  await logIn("operator", { path: `/trunks/${setup.name}/edit` });
  for (const label of SETTING_LABELS.values()) {
    await expect(page.getByText(new RegExp(`^${label}( \\*)?$`)).first(), label).toBeVisible();
  }
});

test("a failed scheduled test raises an alert, and pauses at its limit", async ({ page, api, logIn, setup }) => {
  const { name, url, proxy, did } = setup;
  await api.put(url, { proxy, test: { did, daily_calls: 4 } });
  await logIn("operator", { path: "/alerts" });
  const alert = page.getByRole("row", { name }).filter({ hasText: "Trunk test failed" });
  await alert.getByRole("link").first().click({ timeout: 90_000 });
  await expect(page.getByRole("heading", { name })).toBeVisible();
  await expect(button(page, /^Failed/)).toContainText("scheduled");
  await expect(page.getByText("The scheduled test is paused")).toBeVisible();
  await inspect(page, "paused");

  await logIn("viewer", { path: `/trunks/${name}` });
  await expect(page.getByRole("region", { name: "Health" })).toBeVisible();
  await inspect(page, "viewer");
  await expect(button(page, "Run test")).toBeHidden();
  await expect(page.getByRole("link", { name: /^Edit/ })).toHaveCount(0);
});

test("a carrier that routes the calls back passes each check", async ({ page, api, logIn, setup }) => {
  const { name, url, did } = setup;
  const { proxy, stop } = await startLoopCarrier();
  try {
    await api.put(url, { proxy, from: [LOOP_HOST] });
    await logIn("operator", { path: `/trunks/${name}` });
    await button(page, "Run test").click();
    await select(page, "DID").fill(did);
    await page.getByRole("switch", { name: "Quick test" }).check();
    await button(page, "Start test").click();
    await expect(check(page, "Call from each node")).toContainText("Passed");
    await expect(button(page, /^Running/)).toContainText(/\d+ of 13 checks are done/);
    await expect(button(page, /^(Passed|Failed)/)).toContainText("11 checks passed, 2 skipped", { timeout: 120_000 });
    await expect(check(page, "Move to another node")).toContainText(/Passed.*audio gap/);
    await inspect(page, "passed");

    await page.reload();
    await page.getByRole("row", { name: "Provider" }).getByRole("link").first().click();
    await expect(page.getByRole("region", { name: "Details" })).toContainText("Provider");
    await expect(page.getByRole("link", { name: "Provider", exact: true })).toHaveCount(0);
    await inspect(page, "test-call");
  } finally {
    stop();
  }
});

// The test supplies the results, so that it need not kill a node at a certain check.
test("a run shows its progress, and then how it has ended", async ({ page, api, logIn, setup }) => {
  const { name, url, proxy, did } = setup;
  const detail = "The calls of n1, n2, n3 come back to the DID.";
  const run: Schemas["TrunkTestView"] = {
    ...{ id: 1, trunk: name, did, scheduled: false, paused: false, started: new Date().toISOString() },
    ...{ state: "running", step: "cancel", calls: 3, cost: "0.04" },
    checks: [{ name: "connect", result: "pass", detail, remedy: "", ladder: [] }],
  };
  await api.put(url, { proxy });
  await page.route(`**${url}/tests*`, (route) => route.fulfill({ json: { items: [run] } }));
  await logIn("operator", { path: `/trunks/${name}` });
  await expect(button(page, /^Running/)).toContainText(/1 of 13 checks are done.*3 calls · cost 0\.04/);
  await expect(check(page, "CANCEL")).toContainText("Running");
  await expect(check(page, "Audio")).toContainText("Waiting");
  await expect(button(page, "Run test")).toBeDisabled();
  await inspect(page, "running");

  Object.assign(run, { state: "interrupted", step: null });
  await expect(button(page, /^Interrupted/)).toContainText("node was lost after 1 check");
  await expect(check(page, "Audio")).toBeHidden();
  await expect(button(page, "Run test")).toBeEnabled();
  run.state = "passed";
  await expect(button(page, /^Passed/)).toContainText("All checks passed");
  await expect(check(page, "Call from each node")).toContainText(detail);
});

base("a drain warns of the trunks whose calls do not survive a move", async ({ page, logIn }) => {
  const json: Schemas["DrainView"] = { node: "n1", draining: true, trunks_at_risk: ["carrier-a"] };
  await page.route("**/v1/cluster/nodes/*/drain*", (route) => route.fulfill({ json }));
  await logIn("operator", { path: "/cluster" });
  await button(page, "Drain").first().click();
  await button(page.getByRole("dialog"), "Drain").click();
  await expect(page.getByText("Calls may end on trunk carrier-a")).toBeVisible();
});
