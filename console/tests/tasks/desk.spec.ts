import { type Schemas, expect } from "../fixtures.ts";
import { shot } from "../support/shot.ts";
import { test } from "../support/softphone.ts";

test("a user sets DND, forwarding, a speed dial and a wake-up call", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const url = `/v1/tenants/${tenant}/reach/101`;
  const scheduled = async () => (await api.get<{ items: unknown[] }>(`/v1/tenants/${tenant}/appointments`)).items;
  await logIn("user", { tenant, extension: "101" });
  await page.getByRole("link", { name: "Call handling" }).click();
  await page.getByRole("switch", { name: /^Do not disturb/ }).click();
  await expect(page.getByRole("switch", { name: /^Do not disturb/ })).toBeChecked();

  await page.getByRole("combobox", { name: "When unanswered" }).click();
  await page.getByRole("option", { name: "Voicemail" }).click();
  await page.getByRole("combobox", { name: "When busy" }).click();
  await page.getByRole("option", { name: "Ben" }).click();
  await page.getByRole("button", { name: "Add speed dial" }).click();
  await page.getByLabel("Number to dial").fill("+44 20 7946 0000");
  await page.getByLabel("New PIN").fill("12");
  await page.getByRole("button", { name: "Save" }).click();
  await expect(page.getByText("Use 4 to 12 digits.")).toBeVisible();

  // A setting that is changed elsewhere meanwhile survives the save.
  await api.put(url, { do_not_disturb: true, one_call: true });
  await page.getByLabel("New PIN").fill("4711");
  await page.getByRole("button", { name: "Save" }).click();
  await expect(page.getByText("Call handling saved")).toBeVisible();
  expect(await api.get(url)).toMatchObject({
    do_not_disturb: true,
    one_call: true,
    forward: { no_answer: "voicemail", busy: "102" },
    speed_dials: { 1: "+442079460000" },
  });

  await page.getByRole("button", { name: "Set wake-up call" }).click();
  await expect.poll(scheduled).toMatchObject([{ calls: "101" }]);
  await page.getByRole("button", { name: "Cancel wake-up call" }).click();
  await expect.poll(scheduled).toEqual([]);
});

test("a user plays, returns, downloads and deletes a voicemail, and undoes that", async ({ office, api }) => {
  const [ann, ben] = await Promise.all([office.phoneOf("101"), office.phoneOf("102")]);
  const url = `/v1/tenants/${office.tenant}/messages`;
  const messages = async () => (await api.get<Schemas["List_MessageView"]>(url)).items;
  await ben.dial("*99101");
  // The recording starts after the greeting, and a very short message is discarded.
  await expect(ben.panel.getByRole("timer")).toHaveText(/0:[1-5]\d/);
  await ben.press("Hang up");

  const { page } = ann;
  const row = page.getByRole("row", { name: "Ben" });
  await expect(page.getByRole("link", { name: /Voicemail.*1 new/ })).toBeVisible();
  await row.getByRole("button", { name: "Play" }).click();
  await expect
    .poll(() => row.locator("audio").evaluate((audio: HTMLAudioElement) => audio.currentTime))
    .toBeGreaterThan(0);
  await expect.poll(messages).toMatchObject([{ heard: true }]);
  await expect(page.getByText("1 new")).toBeHidden();

  const choose = async (name: string): Promise<void> => {
    await row.getByRole("button", { name: "Actions" }).click();
    await page.getByRole("menuitem", { name }).click();
  };
  const [download] = await Promise.all([page.waitForEvent("download"), choose("Download")]);
  expect(download.suggestedFilename()).toMatch(/^voicemail-102-.*\.wav$/);
  await choose("Call back");
  await ben.shows("Incoming call");
  await ann.press("Hang up");
  await choose("Delete");
  await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
  await expect(page.getByText("No messages")).toBeVisible();
  expect(await messages()).toEqual([]);
  await shot(page, "undo");
  await page.getByRole("button", { name: "Undo" }).click();
  await expect(row).toBeVisible();
});

test("a receptionist finds a colleague, and drags a call to that colleague", async ({ office }) => {
  const reception = office.phoneOf("101", { page: "reception" });
  const [ann, ben, cy] = await Promise.all([reception, office.phoneOf("102"), office.phoneOf("103")]);
  const tile = (name: string) => ann.page.getByRole("group", { name, exact: true });
  await tile("Ben").getByRole("button", { name: "Call" }).click();
  await expect(tile("Ben")).toContainText("Ringing");
  await ben.answer();
  await expect(tile("Ben")).toContainText("On a call");

  await ann.page.getByLabel("Search colleagues").fill("cy");
  await expect(tile("Ben")).toBeHidden();
  await tile("Current call").dragTo(tile("Cy"));
  await cy.answer();
  await ann.shows("Ready");
  await expect.poll(office.connected).toEqual(["102 103"]);
});

test("a receptionist parks a call and retrieves it", async ({ office }) => {
  const [ann, ben] = await Promise.all([office.phoneOf("101", { page: "reception" }), office.phoneOf("102")]);
  const slot = ann.page.getByRole("group", { name: "Slot *52" });
  await ben.dial("101");
  await ann.answer();
  await slot.getByRole("button", { name: "Park here" }).click();
  await ann.shows("Ready");
  await expect(slot).toContainText("Ben");
  await slot.getByRole("button", { name: "Retrieve" }).click();
  await expect(slot).toContainText("Free");
  await expect.poll(office.connected).toEqual(["101 102"]);
});

test("a supervisor watches a queue, and monitors, whispers and barges", async ({ office, api }) => {
  const { tenant } = office;
  await api.put(`/v1/tenants/${tenant}/queues/support`, { agents: ["102"], ring: "2m" });
  await api.put(`/v1/tenants/${tenant}/numbers/600`, { to: { queue: "support" } });
  const [ann, ben, cy] = await Promise.all([
    office.phoneOf("101", { role: "supervisor", page: "wallboard" }),
    office.phoneOf("102", { page: "wallboard" }),
    office.phoneOf("103"),
  ]);
  const { page } = ann;
  const agent = page.getByRole("row", { name: "Ben" });
  await ben.page.getByRole("row", { name: "Ben" }).getByRole("button", { name: "Pause" }).click();
  await ben.page.getByRole("menuitem", { name: "Lunch" }).click();
  await expect(agent).toContainText(/Paused.*Lunch/);
  await cy.dial("600");
  await expect(page.getByRole("group", { name: "Waiting callers" })).toContainText("Cy");
  await agent.getByRole("button", { name: "Unpause" }).click();
  await ben.answer();
  await expect(page.getByRole("group", { name: "Answered today" })).toContainText("1");

  const audit = async () => JSON.stringify(await api.get(`/v1/audit?limit=1000`));
  await agent.getByRole("button", { name: "Monitor" }).click();
  await expect(page.getByText("Nobody hears you.")).toBeVisible();
  await expect.poll(audit).toMatch(/\/101 listens to extension \S+\/102/);
  await page.getByText("Whisper", { exact: true }).click();
  await expect.poll(audit).toMatch(/\/101 whispers to extension \S+\/102/);
  await page.getByText("Barge", { exact: true }).click();
  await expect.poll(audit).toMatch(/\/101 joins extension \S+\/102/);
  await page.getByRole("button", { name: "Stop monitoring" }).click();
  await ann.shows("Ready");
  await ben.shows("Connected");
});

test("a user returns a missed call from the start page and from the history", async ({ office }) => {
  const [ann, ben] = await Promise.all([office.phoneOf("101"), office.phoneOf("102")]);
  const { page } = ann;
  await ben.dial("101");
  await ann.shows("Incoming call");
  await ben.press("Hang up");
  await ann.shows("Ready");
  await page.setViewportSize({ width: 390, height: 844 });
  await page.goto("/");
  const callBack = async () => {
    await page.getByRole("button", { name: "Call back: 102" }).click();
    await ben.answer();
    await ben.press("Hang up");
    await ann.shows("Ready");
    await ann.press("Close phone");
  };
  await expect(page.getByRole("region", { name: "Recent calls" })).toContainText(/Ben.*Missed/);
  await callBack();
  await page.getByRole("button", { name: "Keypad" }).click();
  await ann.press("Close phone");
  await page.getByRole("link", { name: "All calls" }).click();
  await expect(page.getByRole("link", { name: "Call history" })).toHaveAttribute("aria-current", "page");
  await callBack();
});

test("a user sets and removes a mobile that rings and forwards by caller", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const save = async () => {
    await page.getByRole("button", { name: "Save" }).click();
    await expect(page.getByText("Call handling saved")).toBeVisible();
    return api.get<object>(`/v1/tenants/${tenant}/reach/101`);
  };
  const rings = page.getByRole("switch", { name: "Also ring my mobile" });
  const differs = page.getByRole("switch", { name: "Forward internal calls differently" });
  const exceptions = page.getByRole("combobox", { name: "Forwarding exceptions" });
  const busy = page.getByRole("group", { name: "internal calls" }).getByRole("combobox", { name: "When busy" });
  await logIn("user", { tenant, extension: "101" });
  await page.getByRole("link", { name: "Call handling" }).click();
  await exceptions.fill("+44 20 7946 0000");
  await exceptions.press("Enter");
  await differs.press("Space");
  await busy.fill("102");
  await page.getByLabel("Mobile number").fill("+44 7700 900101");
  await rings.press("Space");
  await page.getByRole("group", { name: "Mobile hours" }).getByRole("button", { name: "Add hours" }).click();
  const settings = {
    ring_mobile: true,
    mobile_hours: ["Mon-Fri 09:00-17:00"],
    forward_except: ["+442079460000"],
    forward_internal: { busy: "102" },
  };
  expect(await save()).toMatchObject(settings);

  await page.reload();
  await expect(rings).toBeChecked();
  await expect(busy).toHaveValue("102");
  await exceptions.press("Backspace");
  await differs.press("Space");
  await page.getByRole("button", { name: "Remove these hours" }).click();
  await page.getByLabel("Mobile number").clear();
  expect(Object.keys(await save()).filter((key) => key in settings)).toEqual([]);
});
