// A tenant administrator's daily work: extensions, routing and users.

import type { Page } from "@playwright/test";
import { type Schemas, choose, expect, openPage, phoneText, test, unique } from "../fixtures";

const click = (page: Page, name: string) => page.getByRole("button", { name, exact: true }).click();
const field = (page: Page, name: string) => page.getByRole("textbox", { name }).first();

/** Adds extensions to a picker that takes several. */
async function pick(page: Page, label: string, names: string[]) {
  for (const name of names) await choose(page, label, name);
  await page.keyboard.press("Escape");
}

async function save(page: Page, confirmation: string) {
  await click(page, "Save");
  await expect(page.getByText(confirmation)).toBeVisible();
}

test("adds an extension, and edits it without losing other settings", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const url = `/v1/tenants/${tenant}/extensions/103`;
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/extensions` });
  await click(page, "Add extension");
  await expect(field(page, "Extension number")).toHaveValue("103");
  await field(page, "Extension number").fill("101");
  await field(page, "Display name").fill("Cy");
  await click(page, "Create extension");
  await expect(page.getByText("101 is already in use.")).toBeVisible();
  await field(page, "Extension number").fill("103");
  await click(page, "Create extension");
  await expect(field(page, "SIP password")).toHaveValue(/^\w{20}$/);
  await expect(field(page, "SIP domain")).toHaveValue(`${tenant}.example.com`);

  await api.put(url, { ...(await api.get<Schemas["Extension"]>(url)), speed_dials: { 1: "102" } });
  await page.getByRole("link", { name: "Open extension" }).click();
  await field(page, "Pickup group").fill("sales");
  await page.getByRole("switch", { name: "Restrict outbound calls" }).press("Space");
  await page.getByRole("checkbox", { name: "Mobile" }).uncheck();
  await save(page, "Extension saved");
  expect(await api.get(url)).toMatchObject({
    name: "Cy",
    group: "sales",
    allow: ["domestic"],
    forward: { no_answer: "voicemail" },
    speed_dials: { 1: "102" },
  });
  await page.getByRole("tab", { name: "Phone setup" }).click();
  await click(page, "Create login link");
  await expect(field(page, "Login link")).toHaveValue(/#link=/);
});

test("shows a conflict, and keeps the entries", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const url = `/v1/tenants/${tenant}/extensions/101`;
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/extensions/101` });
  await field(page, "Pickup group").fill("sales");
  // The other administrator saves while this page's request is under way.
  let isFirst = true;
  await page.route(`**${url}`, async (route) => {
    if (route.request().method() === "PUT" && isFirst) {
      isFirst = false;
      await api.put(url, { name: "Anna", group: "support" });
    }
    await route.continue();
  });
  await click(page, "Save");
  await expect(page.getByText("Somebody else has changed or deleted this")).toBeVisible();
  await click(page, "Reload and keep my entries");
  await expect(field(page, "Display name")).toHaveValue("Anna");
  await expect(field(page, "Pickup group")).toHaveValue("sales");
  await click(page, "Save");
  await expect(page.getByText('Somebody else has changed Pickup group to "support"')).toBeVisible();
  await save(page, "Extension saved");
  expect(await api.get(url)).toMatchObject({ name: "Anna", group: "sales" });
});

test("builds a ring group, routes a DID to it, and deletes it", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const did = `+4420${String(Math.random()).slice(2, 10)}`;
  const at = `/v1/tenants/${tenant}`;
  await api.put(`${at}/numbers/${did}`, { to: { extension: "101" } });
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/ring-groups` });
  await page.getByRole("link", { name: "Add ring group" }).click();
  await field(page, "Name").fill("Sales team");
  await field(page, "Internal number").fill("600");
  await pick(page, "Members", ["Ann", "Ben"]);
  await choose(page, "Strategy", "One after another");
  await click(page, "Ring 102 earlier");
  await page.getByRole("textbox", { name: "External number" }).fill("+44 7700 900123");
  await click(page, "Add external number");
  await field(page, "Caller name prefix").fill("Sales: ");
  await choose(page, "If nobody answers", "Send to voicemail");
  await choose(page, "Mailbox", "Ann");
  await click(page, "Create ring group");
  await expect(page.getByRole("heading", { name: "Sales team" })).toBeVisible();
  expect(await api.get(`${at}/numbers/600`)).toMatchObject({ to: { ring_group: "sales-team" } });
  expect(await api.get(`${at}/ring-groups/sales-team`)).toMatchObject({
    display_name: "Sales team",
    strategy: "in_turn",
    members: [{ to: "102" }, { to: "101" }, { to: "+447700900123", confirm: true }],
    overflow: { mailbox: "101" },
    caller_name_prefix: "Sales: ",
  });
  await page.getByRole("switch", { name: "101 is logged in" }).click({ force: true });
  await expect
    .poll(() => api.get(`${at}/ring-group-members?filter=member:101`))
    .toMatchObject({ items: [{ logged_in: false }] });

  await page.getByRole("link", { name: "Numbers", exact: true }).click();
  await page.getByRole("link", { name: phoneText(did) }).click();
  await choose(page, "Destination", "Ring group Sales team");
  await save(page, "Number saved");
  await page.getByRole("link", { name: /^Ring group sales.team$/i }).click();
  await click(page, "Delete");
  const confirm = page.getByRole("dialog").getByRole("button", { name: "Delete" });
  await confirm.click();
  await expect(page.getByText(`Calls to ${phoneText(did)} go here.`)).toBeVisible();
  await api.delete(`${at}/numbers/${did}`);
  await confirm.click();
  await expect(page.getByText("No ring groups yet")).toBeVisible();
  expect(await api.get(`${at}/numbers`)).toMatchObject({ items: [] });
});

test("edits a ring group that is a call flow", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const url = `/v1/tenants/${tenant}/flows/sales`;
  await api.put(url, { start: "ring", steps: { ring: { dial: { to: ["101", "102"] } } } });
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/ring-groups` });
  await page.getByRole("link", { name: "sales" }).click();
  await choose(page, "Strategy", "One after another");
  await save(page, "Ring group saved");
  expect(await api.get(url)).toMatchObject({ steps: { ring: { dial: { to: ["101", "102"], in_turn: true } } } });
});

test("sets up a queue with agents", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/queues` });
  await page.getByRole("link", { name: "Add queue" }).click();
  await field(page, "Name").fill("support");
  await pick(page, "Agents", ["Ann", "Ben"]);
  await page.getByLabel("Tier of 102").fill("1");
  await page.getByLabel("Skills of 102").first().fill("german 5");
  await choose(page, "Strategy", "Round robin");
  await click(page, "Create queue");
  await expect(page.getByRole("heading", { name: "support" })).toBeVisible();
  await field(page, "Maximum waiting callers").fill("12");
  await click(page, "Save");
  await expect
    .poll(() => api.get(`/v1/tenants/${tenant}/queues/support`))
    .toMatchObject({
      strategy: "round_robin",
      places: 12,
      agents: [{ extension: "101" }, { extension: "102", tier: 1, skills: { german: 5 } }],
    });
});

test("creates a conference with a PIN and a moderator", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/conferences` });
  await page.getByRole("link", { name: "Add conference" }).click();
  await field(page, "Name").fill("board");
  await field(page, "Internal number").fill("800");
  await page.getByLabel("Participant PIN").fill("47");
  await pick(page, "Moderators", ["Ann"]);
  await click(page, "Create conference");
  await expect(page.getByText("Use 4 to 12 digits.")).toBeVisible();
  await page.getByLabel("Participant PIN").fill("4711");
  await click(page, "Create conference");
  await expect(page.getByText("Nobody is in this conference")).toBeVisible();
  expect(await api.get(`/v1/tenants/${tenant}/rooms/board`)).toMatchObject({ pin: "4711", moderators: ["101"] });
  expect(await api.get(`/v1/tenants/${tenant}/numbers/800`)).toMatchObject({ to: { room: "board" } });
});

test("creates a paging group, which is no conference", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const names = page.getByRole("main").locator("a.row-link");
  await api.put(`/v1/tenants/${tenant}/rooms/board`, {});
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/paging-groups` });
  await page.getByRole("link", { name: "Add paging group" }).click();
  await field(page, "Name").fill("hall");
  await field(page, "Internal number").fill("803");
  await pick(page, "Members", ["Ann", "Ben"]);
  await click(page, "Create paging group");
  await expect(page.getByText("Paging group saved")).toBeVisible();
  expect(await api.get(`/v1/tenants/${tenant}/rooms/hall`)).toMatchObject({ pages: true, calls: ["101", "102"] });
  await page.goto(`/t/${tenant}/conferences/hall`);
  await expect(page).toHaveURL(`/t/${tenant}/paging-groups/hall`);
  await page.goto(`/t/${tenant}/paging-groups`);
  await expect(names).toHaveText(["hall"]);
  await page.goto(`/t/${tenant}/conferences`);
  await expect(names).toHaveText(["board"]);
});

test("sets business hours that ring a group by day", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const at = `/v1/tenants/${tenant}`;
  await api.put(`${at}/flows/sales`, { start: "all", steps: { all: { dial: { to: ["101", "102"] } } } });
  await api.put(`${at}/numbers/600`, { to: { flow: "sales" } });
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/hours` });
  await page.getByRole("link", { name: "Add schedule" }).click();
  await field(page, "Name").fill("office");
  await page.getByLabel("Closes at").fill("17:30");
  await choose(page, "During opening hours", "Send to a ring group or call flow");
  await choose(page, "Ring group or call flow", "sales");
  await choose(page, "Outside opening hours", "Send to voicemail");
  await choose(page, "Mailbox", "Ben");
  await page.getByLabel("Holiday", { exact: true }).fill("2030-12-25");
  await page.getByRole("checkbox", { name: "Every year" }).check();
  await click(page, "Add holiday");
  await click(page, "Create schedule");
  await expect(page.getByRole("heading", { name: "office" })).toBeVisible();
  expect((await api.get<Schemas["Callflow"]>(`${at}/flows/office`)).steps).toMatchObject({
    hours: {
      schedule: { open: ["Mon-Fri 09:00-17:30"], holidays: ["12-25"] },
      then: { open: "open", closed: "closed" },
    },
    open: { transfer: { flow: "sales" } },
    closed: { voicemail: { of: "102" } },
  });
});

test("edits the hours of a hand-written flow, and keeps its other steps", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const url = `/v1/tenants/${tenant}/flows/front-desk`;
  const { steps } = await api.put<Schemas["Callflow"]>(url, {
    start: "when",
    steps: {
      when: { schedule: { open: ["Mon-Fri 09:00-17:30"] }, then: { open: "menu", closed: "box" } },
      menu: { menu: { prompt: "welcome" }, then: { 1: "box" } },
      box: { voicemail: { of: "101", longest: "2m" } },
    },
  });
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/hours` });
  await page.getByRole("link", { name: "front-desk" }).click();
  await page.getByLabel("Opens at").fill("08:00");
  await choose(page, "Mailbox", "Ben");
  await save(page, "Schedule saved");
  expect((await api.get<Schemas["Callflow"]>(url)).steps).toMatchObject({
    ...steps,
    when: { schedule: { open: ["Mon-Fri 08:00-17:30"] }, then: { open: "menu", closed: "closed" } },
    closed: { voicemail: { of: "102", longest: "2m" } },
  });
});

test("invites a user, and schedules a wake-up call", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const email = `${unique("ben")}@example.com`;
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/users` });
  await click(page, "Invite user");
  await field(page, "E-mail address").fill(email);
  await page.getByRole("radio", { name: "Supervisor" }).check();
  await choose(page, "Extension", "Ben");
  await click(page, "Send invitation");
  await expect(field(page, "Invitation link")).toHaveValue(/#reset=/);
  expect(await api.get(`/v1/tenants/${tenant}/users/${email}`)).toMatchObject({ role: "supervisor", extension: "102" });
  await click(page, "Done");

  await openPage(page, "Scheduled calls");
  await click(page, "Schedule a call");
  await field(page, "Number to call").fill("102");
  await field(page, "Time").fill(`${new Date(Date.now() + 3 * 86_400_000).toISOString().slice(0, 10)}T07:30`);
  await click(page, "Schedule");
  await expect(page.getByRole("row", { name: /102.*7:30.*Wake-up call/ })).toBeVisible();
});

test("sets, corrects and removes an extension's call barring", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const rules = async () => (await api.get<Schemas["Extension"]>(`/v1/tenants/${tenant}/extensions/101`)).call_barring;
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/extensions/101` });
  await field(page, "Call barring").fill("forbid 102");
  await click(page, "Save");
  await expect(field(page, "Call barring")).toHaveAttribute("aria-invalid", "true");
  await field(page, "Call barring").fill("deny 102\n\n deny +.\n");
  await click(page, "Save");
  await expect.poll(rules).toEqual(["deny 102", "deny +."]);
  await page.reload();
  await field(page, "Call barring").clear();
  await click(page, "Save");
  await expect.poll(rules).toBeUndefined();
});

test("sets and removes a queue's fallback, message and automatic pause", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const url = `/v1/tenants/${tenant}/queues/support`;
  const select = (name: string) => page.getByRole("combobox", { name, exact: true });
  const message = page.getByRole("switch", { name: "Play a periodic message" });
  await api.put(url, { agents: ["101"] });
  await api.put(`/v1/tenants/${tenant}/numbers/700`, { to: { queue: "support" } });
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/queues/support` });
  await choose(page, "Exit key", "0");
  await click(page, "Save");
  await expect(page.getByText("Choose a destination.")).toBeVisible();
  await choose(page, "After the maximum wait", "Send to voicemail");
  await choose(page, "Mailbox", "Ann");
  await choose(page, "If the queue is full", "Forward to a phone number");
  await field(page, "Phone number").fill("+44 20 7946 0000");
  await choose(page, "After the exit key", "Ring an extension");
  await choose(page, /^Extension/, "Ben");
  await field(page, "Pause after missed calls").fill("3");
  await message.press("Space");
  await save(page, "Queue saved");
  const settings = {
    overflow: { mailbox: "101" },
    full: { number: "+442079460000" },
    exit_key: "0",
    exit: { extension: "102" },
    message: "please-hold",
    pause_after_misses: 3,
  };
  expect(await api.get(url)).toMatchObject(settings);
  await page.goto(`/t/${tenant}/numbers/700`);
  await expect(page.getByText("No agent is logged in to the queue support.")).toBeVisible();

  await page.goto(`/t/${tenant}/queues/support`);
  await expect(select("If no agent is logged in")).toHaveValue("As after the maximum wait");
  await choose(page, "After the maximum wait", "Hang up");
  await expect(select("If no agent is logged in")).toHaveValue("Keep waiting");
  await choose(page, "If the queue is full", "Busy signal");
  await select("Exit key").locator("..").getByLabel("Clear").click();
  await field(page, "Pause after missed calls").clear();
  await message.press("Space");
  await save(page, "Queue saved");
  expect(Object.keys(await api.get<object>(url)).filter((key) => key in settings)).toEqual([]);
});

test("removes the number of a mobile that rings", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const url = `/v1/tenants/${tenant}/reach/101`;
  await api.put(url, { mobile: "+447700900101", ring_mobile: true, forward_except: ["102"] });
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/extensions/101` });
  await field(page, "Mobile number").clear();
  await save(page, "Extension saved");
  const saved = await api.get(url);
  expect(saved).toMatchObject({ forward_except: ["102"] });
  expect(saved).not.toHaveProperty("ring_mobile");
});
