// A support centre's day, with calls from a carrier.

import { readFileSync } from "node:fs";
import type { Locator, Page } from "@playwright/test";
import { SIP_PASSWORD, type Schemas, choose, expect, openTab, phoneText } from "../fixtures.ts";
import { api } from "../support/cluster.ts";
import { type Practice, test } from "../support/practice.ts";
import { inspect } from "../support/shot.ts";
import type { Call } from "../support/sipAgent.ts";
import { Softphone } from "../support/softphone.ts";
import { Audio, toneFile } from "../support/tones.ts";

const [CALLER, IMPATIENT, QUESTION_HZ] = ["+447700900123", "+447700900456", 700];

const button = (scope: Page | Locator, name: string) => scope.getByRole("button", { name, exact: true });
const group = (scope: Page | Locator, name: string) => scope.getByRole("group", { name, exact: true });
const barOf = (page: Page) => page.getByRole("region", { name: "My queues" });

/** Ann (201) is an agent of Support and of Sales, and Ben (202) of neither. Returns the tenant's API path. */
async function setUp({ tenant, dids }: Practice, support: Schemas["Queue"] = {}): Promise<string> {
  const at = `/v1/tenants/${tenant}`;
  await api.put(at, { ...(await api.get<object>(at)), recording: {} });
  await api.put(`${at}/extensions/201`, { name: "Ann", password: SIP_PASSWORD });
  await api.put(`${at}/extensions/202`, { name: "Ben", password: SIP_PASSWORD });
  const question = new Uint8Array(toneFile("question", QUESTION_HZ, 3).buffer);
  await api.put(`${at}/objects/question`, new Blob([question], { type: "audio/wav" }));
  const common = { agents: ["201"], ring: "2m", wrap_up: "1s", answer_within: "5m" };
  await api.put(`${at}/queues/support`, { ...common, display_name: "Support", ...support });
  await api.put(`${at}/queues/sales`, { ...common, display_name: "Sales" });
  await api.put(`${at}/numbers/${dids.main}`, { to: { queue: "support" } });
  return at;
}

const hearEachOther = (...calls: Call[]) => Promise.all(calls.map(({ audio }) => audio.forget().hears(Audio.VOICE)));

const plugIn = (practice: Practice, number: string) =>
  practice.plugIn({ number, login: number, domain: `${practice.tenant}.example.com`, password: SIP_PASSWORD });

test("an agent works by keyboard, and the supervisor's report has the day", async ({ page, practice, logIn }) => {
  test.slow();
  const { tenant, carrier, dids } = practice;
  const screen_pop = "https://crm.example.com/?phone={caller}";
  const at = await setUp(practice, { record: true, outcomes: ["Solved", "Sale"], survey: "question", screen_pop });
  const [phone, bar, { keyboard }] = [new Softphone(page), barOf(page), page];
  await api.put(`${at}/agents/201`, { state: "away" });
  await logIn("user", { tenant, extension: "201" });
  await phone.shows("Ready");

  await test.step("the agent logs in to one queue", async () => {
    await expect(bar).toContainText("Offline");
    for (const key of ["Alt+q", "Tab", "Space"]) await keyboard.press(key);
    await expect(bar.getByRole("switch", { name: "Support" })).toBeChecked();
    await expect(bar.getByRole("switch", { name: "Sales" })).not.toBeChecked();
  });

  await test.step("a call gets a pause in its recording, an outcome code, a note and a score", async () => {
    const calling = carrier.call(dids.main, CALLER);
    await expect(group(bar, "Incoming call")).toContainText(`${phoneText(CALLER)} · Support · Waited`);
    await expect(bar.getByRole("link", { name: "Caller's record" })).toHaveAttribute("href", /=%2B447700900123$/);
    await phone.answer();
    const call = await calling;
    await button(bar, "Pause recording").click();
    await expect(bar).toContainText("Recording off");
    await keyboard.press("Alt+r");
    await expect(bar).toContainText("Recording on");
    await phone.panel.press("Alt+2");
    await expect(button(bar, "Sale")).toHaveAttribute("aria-pressed", "true");
    await expect(phone.panel).not.toContainText("Keys sent");
    await inspect(page, "agent");
    await keyboard.press("Alt+x");
    await call.audio.hears(QUESTION_HZ);
    await carrier.press(call, "4");
    await carrier.receives("BYE");
    await expect(group(bar, "Last call")).toBeVisible();
    await keyboard.press("Alt+n");
    await keyboard.type("Sent a new router\n");
    await expect(bar.getByRole("img", { name: "Saved" })).toBeVisible();
  });

  await test.step("a caller gives up during the agent's lunch", async () => {
    await keyboard.press("Alt+p");
    await page.getByRole("menuitem", { name: "Lunch" }).press("Enter");
    await expect(bar).toContainText(/Paused.*Lunch/);
    const call = await carrier.call(dids.main, IMPATIENT);
    await expect(bar).toContainText("1 waiting");
    await carrier.hangUp(call);
    await keyboard.press("Alt+p");
    await expect(bar).toContainText("Available");
  });

  const supervisor = await logIn("supervisor", { tenant });
  await test.step("the report counts both calls, and is exported and mailed", async () => {
    await openTab(page, "Reports", "Queue reports");
    const totals = { Offered: "2", Answered: "1", Abandoned: "1", "Service level": "50%", Score: "4" };
    for (const [name, value] of Object.entries(totals)) await expect(group(page, name)).toContainText(name + value);
    const [file] = await Promise.all([page.waitForEvent("download"), button(page, "Export CSV").click()]);
    expect(readFileSync(await file.path(), "utf8")).toContain("Support");
    await page.getByRole("tab", { name: "Agent" }).click();
    await expect(page.getByRole("table", { name: "Pause time by reason" })).toContainText(/Lunch.*Ann/);
    await inspect(page, "report");
    await button(page, "Mail this report").click();
    await button(page, "Save").click();
    await expect.poll(() => practice.mailsTo(supervisor).join()).toContain("agents.csv");
    await button(page, "Mail this report").click();
    await expect(page.getByRole("row", { name: supervisor })).toContainText("Every week");
    await inspect(page, "report-mail");
    await button(page, "Unsubscribe").click();
    await expect(page.getByRole("row", { name: supervisor })).toBeHidden();
    await button(page, "Cancel").click();
  });

  await test.step("a total and a row lead to their calls", async () => {
    const rows = page.getByRole("table", { name: "Queue calls" }).getByRole("row");
    await group(page, "Abandoned").getByRole("link").click();
    await expect(rows).toHaveText([/Time/, /900456.*Abandoned/]);
    await page.goBack();
    await page.getByRole("tab", { name: "Outcome code" }).click();
    await page.getByRole("link", { name: "Sale", exact: true }).click();
    await expect(rows).toHaveText([/Time/, /900123.*Answered.*Ann.*SaleSent a new router4/]);
    await inspect(page, "queue-calls");
    await rows.getByRole("link").click();
    await expect(page.getByText("Waited in the queue “Support”")).toBeVisible();
  });
});

test("an agent at a desk phone gets a screen pop, and records", async ({ page, practice, logIn }) => {
  const { tenant, carrier, dids } = practice;
  await setUp(practice, { screen_pop: "http://127.0.0.1/crm/{queue}" });
  await page.context().route("**/crm/support", (route) => route.fulfill({ body: "The record" }));
  const ann = await plugIn(practice, "201");
  await logIn("user", { tenant, extension: "201" });
  await page.evaluate(() => localStorage.setItem("crm-opening", "answered"));
  const [record] = await Promise.all([page.waitForEvent("popup"), carrier.call(dids.main, CALLER), ann.answer()]);
  await expect(record.getByText("The record")).toBeVisible();
  await record.close();

  await button(barOf(page), "Record").click();
  await expect(barOf(page)).toContainText("Recording on");
  await page.keyboard.press("Alt+c");
  await expect(page.getByRole("dialog")).toContainText("Use that phone's conference key");
});

test("a conference keeps the queue call, which ends with its survey", async ({ page, practice, logIn }) => {
  const { tenant, carrier, dids } = practice;
  await setUp(practice, { survey: "question" });
  const [phone, ben] = [new Softphone(page), await plugIn(practice, "202")];
  await logIn("user", { tenant, extension: "201" });
  await phone.shows("Ready");
  const [call] = await Promise.all([carrier.call(dids.main, CALLER), phone.answer()]);
  // A muted agent must not silence the others.
  await phone.press("Mute");
  await expect(group(barOf(page), "Current call")).toBeVisible();
  await page.keyboard.press("Alt+c");
  await choose(page.getByRole("dialog"), "Colleague", "Ben");
  await button(page, "Start conference").click();
  const colleague = await ben.answer();
  await hearEachOther(call, colleague);
  await expect(button(phone.panel, "Unmute")).toBeVisible();
  await inspect(page, "conference");

  await phone.panel.getByRole("button", { name: /^Remove / }).click();
  await ben.receives("BYE");
  await expect(group(barOf(page), "Current call")).toBeVisible();
  await phone.press("Hang up");
  await call.audio.hears(QUESTION_HZ);
});

test("a consultation becomes a conference, which outlasts a reload and its host", async ({ page, practice, logIn }) => {
  const { tenant, carrier, dids } = practice;
  await setUp(practice);
  const [phone, ben] = [new Softphone(page), await plugIn(practice, "202")];
  await logIn("user", { tenant, extension: "201" });
  await phone.shows("Ready");
  const [call] = await Promise.all([carrier.call(dids.main, CALLER), phone.answer()]);
  await phone.press("Transfer");
  await phone.panel.getByRole("textbox").fill("202");
  await phone.press("Attended transfer");
  const colleague = await ben.answer();
  await phone.press("Start conference");
  await phone.press("Mute");
  await hearEachOther(call, colleague);
  await page.reload();
  await phone.shows("Connected");
  await hearEachOther(call, colleague);
  await phone.press("Leave conference");
  await phone.shows("Ready");
  await hearEachOther(call, colleague);
  await carrier.hangUp(call);
});

test("a supervisor cannot hang up another queue's call, which the usage counts", async ({ page, practice, logIn }) => {
  const { tenant, carrier, dids } = practice;
  await setUp(practice);
  const ann = await plugIn(practice, "201");
  const [call] = await Promise.all([carrier.call(dids.main, CALLER), ann.answer()]);
  for (const [queue, buttons] of [
    ["support", 1],
    ["sales", 0],
  ] as const) {
    await logIn("supervisor", { tenant, user: { queues: [queue] }, path: `/t/${tenant}/live-calls` });
    await expect(page.getByRole("row", { name: phoneText(CALLER) })).toBeVisible();
    await expect(button(page, "Hang up")).toHaveCount(buttons);
  }
  await inspect(page, "live-calls");
  await carrier.hangUp(call);
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/history` });
  await expect(page.getByRole("row", { name: phoneText(CALLER) })).toBeVisible();
  await openTab(page, "Reports", "Usage");
  const cellsOf = (name: string) => page.getByRole("row", { name }).getByRole("cell");
  await choose(page, "Group by", "Dialled number");
  await expect(cellsOf(phoneText(dids.main))).toContainText([/^1$/, /^1$/]);
  await choose(page, "Group by", "Extension");
  await expect(cellsOf("Ann")).toContainText(["Inbound", /^1$/, /^1$/]);
  for (const name of ["Calls", "Attempts"])
    await expect(page.getByRole("main").getByRole("group", { name, exact: true })).toBeVisible();
  await inspect(page, "usage");
});

test("a wall shows 50 agents without a login, until it is revoked", async ({ page, browser, practice, logIn }) => {
  test.slow();
  const { tenant, carrier, dids } = practice;
  const [at, dialog] = [await setUp(practice), page.getByRole("dialog")];
  for (let number = 203; number <= 250; number += 1)
    await api.put(`${at}/extensions/${number}`, { name: `Alexandra ${number}`, password: SIP_PASSWORD });

  await test.step("the administrator adds a range of agents, and a threshold", async () => {
    await logIn("tenant_admin", { tenant, path: `/t/${tenant}/queues/support` });
    await page.getByRole("combobox", { name: "Outcome codes" }).pressSequentially("Solved\n");
    await page.getByRole("switch", { name: "Survey" }).press("Space");
    await page.getByRole("textbox", { name: "Waiting callers", exact: true }).fill("1");
    await page.getByLabel("Add a range of extensions").fill("203-299");
    await inspect(page, "queue-form");
    await button(page, "Add 48 agents").click();
    await button(page, "Save").click();
    await expect(page.getByText("Question is required.")).toBeVisible();
    await choose(page, "Question", "Enter your number");
    await button(page, "Save").click();
    await expect(page.getByText("Queue saved")).toBeVisible();
    expect(await api.get(`${at}/queues/support`)).toMatchObject({ outcomes: ["Solved"], survey: "enter-number" });
  });

  await test.step("the supervisor changes the team of one queue", async () => {
    await logIn("supervisor", { tenant });
    await button(page.getByRole("region", { name: "Sales" }), "Manage agents").click();
    await dialog.getByRole("switch", { name: "Ann" }).press("Space");
    await expect(dialog.getByRole("switch", { name: "Ann" })).not.toBeChecked();
    await choose(dialog, "New agents", "Ben");
    await dialog.getByRole("heading").click();
    await button(dialog, "Add").click();
    await expect(dialog.getByRole("switch", { name: "Ben" })).toBeChecked();
    await inspect(page, "team");
    await button(dialog.getByRole("row", { name: "Ann" }), "Remove").click();
    await button(page.getByRole("dialog", { name: "Remove Ann" }), "Remove").click();
    await expect(dialog.getByRole("row", { name: "Ann" })).toBeHidden();
    await button(dialog, "Close").click();
  });

  await button(page, "Display mode").click();
  await expect(dialog.getByRole("listitem")).toHaveCount(50);
  await page.keyboard.press("Escape");
  await button(page, "Display links").click();
  await dialog.getByRole("textbox", { name: "Name" }).fill("Second floor");
  await button(dialog, "Create link").click();
  const { pathname, hash } = new URL(await dialog.getByRole("textbox", { name: "Second floor" }).inputValue());
  await inspect(page, "display-links");

  const wall = await browser.newPage({ viewport: { width: 1920, height: 1080 } });
  await wall.goto(pathname + hash);
  const call = await carrier.call(dids.main, CALLER);
  await expect(group(wall, "Waiting").getByRole("img", { name: "Threshold reached" })).toBeVisible();
  await expect(wall.getByRole("listitem").nth(49)).toBeInViewport({ ratio: 1 });
  expect(await wall.evaluate(() => document.documentElement.scrollHeight)).toBe(1080);
  await inspect(wall, "display");
  await carrier.hangUp(call);

  await wall.route("**/v1/displays/**", (route) => route.abort());
  await expect(wall.getByRole("alert")).toContainText("No connection");
  await wall.unrouteAll();
  await expect(wall.getByRole("alert")).toBeHidden();

  await button(dialog, "Revoke").click();
  await button(page.getByRole("dialog", { name: "Revoke the link" }), "Revoke").click();
  await expect(wall.getByText("This link has been revoked")).toBeVisible();
  await expect(wall.getByRole("listitem")).toHaveCount(0);
  await wall.close();
});
