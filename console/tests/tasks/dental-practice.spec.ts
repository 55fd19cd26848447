// A dental practice's 14 requests. Its office manager sets them up by visible labels, and real calls then check them.

import { randomBytes } from "node:crypto";
import type { Locator, Page } from "@playwright/test";
import { acceptEffects, choose, expect, openPage, phoneText } from "../fixtures.ts";
import { type Practice, ZONE, test } from "../support/practice.ts";
import { type Account, type Call, type SipAgent, header, statusOf } from "../support/sipAgent.ts";
import { Audio, toneFile } from "../support/tones.ts";
import { totp } from "../support/totp.ts";

const [WELCOME, MAILBOX, MUSIC, MENU] = [400, 600, 1200, 1500];
const [PATIENT, NUISANCE] = ["+447700900123", "+448700900456"];
const [PASSWORD, PIN] = ["walnut-ladder-93", "258046"];
const HOUR_MS = 3_600_000;
/** The extensions 201 to 212. The last two work in Leeds. */
const PEOPLE = [
  ...["Amy Archer", "Zoë Quist", "Ben Baker", "Cara Cole", "Dev Dutt", "Eve Ellis", "Finn Ford", "Gail Gray"],
  ...["Hal Hart", "Ida Innes", "Jo Jones", "Kit King"],
];

type Scope = Page | Locator;
type Phones = Record<"reception" | "nurse" | "leeds" | "desk" | "dect" | "mobile", SipAgent>;

const click = (scope: Scope, name: string) => scope.getByRole("button", { name, exact: true }).click();
const follow = (page: Page, name: string) => page.getByRole("main").getByRole("link", { name }).first().click();
const field = (scope: Scope, name: string) => scope.getByRole("textbox", { name, exact: true });
const region = (page: Page, name: string) => page.getByRole("region", { name, exact: true });
const turnOn = (page: Page, label: string) => page.getByRole("switch", { name: label }).check();
const address = ({ tenant }: Practice, name: string) => `${name}@${tenant}.example.com`;
const newMac = () => `0015${randomBytes(4).toString("hex")}`;
/** The practice's local date and time, some hours from now. */
const local = (hours: number) => new Date(Date.now() + hours * HOUR_MS).toLocaleString("sv", { timeZone: ZONE });

async function submitDialog(page: Page, label = "Save") {
  await click(page.getByRole("dialog"), label);
  await expect(page.getByRole("dialog")).toBeHidden();
}

async function save(page: Page) {
  await expect(page.getByText("Unsaved changes")).toBeVisible();
  await click(page, "Save");
  await expect(page.getByText("Unsaved changes")).toBeHidden();
}

async function chooseFile(page: Page, label: string, file: ReturnType<typeof toneFile>) {
  const chooser = page.waitForEvent("filechooser");
  await page.getByLabel(label, { exact: true }).click();
  await (await chooser).setFiles(file);
}

/** Uploads a file in the dialog that the button in `scope` opens. */
async function upload(page: Page, scope: Scope, file: ReturnType<typeof toneFile>) {
  await click(scope, "Upload or record");
  await page.getByText("Upload a file").click();
  await chooseFile(page, "File", file);
  await submitDialog(page, "Save greeting");
}

async function chooseMembers(page: Page, names: string[]) {
  for (const name of names) await choose(page, "Members", name);
  await page.keyboard.press("Escape");
}

async function addLocations(page: Page, { dids }: Practice) {
  await openPage(page, "Emergency calls");
  const dialog = page.getByRole("dialog");
  for (const [city, street, did] of [
    ["London", "8 River Walk", dids.main],
    ["Leeds", "1 Park Row", dids.leeds],
  ] as const) {
    await click(page, "Add location");
    await field(dialog, "Name").fill(city);
    await choose(dialog, "Callback number", phoneText(did));
    await field(dialog, "Legal name").fill("Riverside Dental Ltd");
    await field(dialog, "Street").fill(street);
    await field(dialog, "City").fill(city);
    await choose(dialog, "Country", "United Kingdom");
    await submitDialog(page);
  }
  await choose(page, "Default location", "London");
  await save(page);
}

async function importPeople(page: Page, practice: Practice) {
  const rows = PEOPLE.map((name, at) =>
    [201 + at, name, address(practice, `staff${at}`), newMac(), "Yealink T54W", at < 10 ? "" : "Leeds"].join(";"),
  );
  const buffer = Buffer.from(["Ext.;Name;E-mail;MAC;Model;Location", ...rows].join("\r\n"));
  await openPage(page, "Extensions");
  await follow(page, "Import people");
  await chooseFile(page, "List of people", { name: "staff.csv", mimeType: "text/csv", buffer });
  await click(page, "Preview");
  await click(page, "Import 12 people");
  await expect(page.getByRole("heading", { name: "Imported 12 people" })).toBeVisible();
}

async function addMailbox(page: Page, practice: Practice) {
  await openPage(page, "Shared mailboxes");
  await follow(page, "Add shared mailbox");
  await field(page, "Name").fill("Practice");
  await field(page, "Mailbox number").fill("290");
  await chooseMembers(page, ["Amy Archer", "Ben Baker"]);
  for (const name of ["desk", "owner"]) {
    await page.getByPlaceholder("Add an address").fill(address(practice, name));
    await page.keyboard.press("Enter");
  }
  await page.getByLabel("PIN", { exact: true }).fill(PIN);
  await turnOn(page, "Allow access from outside");
  await click(page, "Create mailbox");
  await upload(page, page.getByRole("group", { name: "Standard greeting" }), toneFile("Mailbox", MAILBOX, 5));
}

async function addRingGroup(page: Page) {
  await openPage(page, "Ring groups");
  await follow(page, "Add ring group");
  await field(page, "Name").fill("Front desk");
  await chooseMembers(page, ["Amy Archer", "Ben Baker"]);
  await field(page, "Ring time").fill("5");
  await choose(page, "If nobody answers", "Send to voicemail");
  await choose(page, "Mailbox", "Practice");
  await field(page, "Caller name prefix").fill("Desk: ");
  await click(page, "Create ring group");
  await expect(page.getByRole("heading", { name: "Front desk" })).toBeVisible();
}

/** The hours are relative to the present, and include the weekend, so that the test can run at any time. */
async function setHours(page: Page, opens: number, closes: number) {
  await page.getByLabel("Opens at").fill(local(opens).slice(11, 16));
  await page.getByLabel("Closes at").fill(local(closes).slice(11, 16));
}

async function addSchedule(page: Page) {
  await openPage(page, "Business hours");
  await follow(page, "Add schedule");
  await field(page, "Name").fill("Surgery hours");
  for (const day of ["Sat", "Sun"]) await page.getByText(day, { exact: true }).click();
  await setHours(page, -3, 3);
  await choose(page, "During opening hours", "Send to a ring group or call flow");
  await choose(page, /^Ring group or call flow/, "Front desk");
  await turnOn(page, "Play a greeting first");
  await upload(page, region(page, "Open"), toneFile("Welcome to Riverside", WELCOME, 2));
  await choose(page, "Outside opening hours", "Send to voicemail");
  await choose(page, "Mailbox", "Practice");
  await click(page, "Add night mode");
  await submitDialog(page);
  await click(page, "Create schedule");
  await expect(page.getByRole("heading", { name: "Surgery hours" })).toBeVisible();
}

async function addMenu(page: Page) {
  await openPage(page, "IVR menus");
  await follow(page, "Add menu");
  await field(page, "Name").fill("Patient line");
  await upload(page, page, toneFile("Patient menu", MENU, 3));
  await choose(page, "When the caller presses 1", "Dial by name");
  await click(page, "Create menu");
  await expect(page.getByRole("heading", { name: "Patient line" })).toBeVisible();
}

async function openNumber(page: Page, did: string) {
  await openPage(page, "Numbers");
  await follow(page, phoneText(did));
}

async function routeNumbers(page: Page, { dids }: Practice) {
  await openPage(page, "Overview");
  await follow(page, "Guided set-up");
  await choose(page, "Main number", phoneText(dids.main));
  await choose(page, "Destination", "Business hours Surgery hours");
  await click(page, "Use as main number");
  await expect(page.getByText("5 of 5 steps are done.")).toBeVisible();
  await openNumber(page, dids.patients);
  await choose(page, "Destination", "IVR menu Patient line");
  await field(page, "Caller name prefix").fill("Patient: ");
  await save(page);
}

async function chooseMusicAndBlock(page: Page) {
  await openPage(page, "Greetings and music");
  await upload(page, page, toneFile("Calm piano", MUSIC, 3));
  await expect(page.getByText("Music on hold saved")).toBeVisible();
  await openPage(page, "Blocklist");
  await click(page, "Block numbers");
  await field(page, "Numbers").fill("0870*");
  await submitDialog(page, "Block");
}

async function openPhones(page: Page, person: string) {
  await openPage(page, "Extensions");
  await page.getByRole("row", { name: person }).getByRole("link").first().click();
  await page.getByRole("tab", { name: "Phone setup" }).click();
}

/** Fetches a Yealink's file from the URL that its page gives, as the phone would. */
async function provision(page: Page): Promise<Account & { file: string }> {
  await click(page, "Create provisioning URL");
  const mac = (await page.getByText(/^MAC address /).innerText()).slice(-17).replaceAll(":", "").toLowerCase();
  const file = await (await fetch(`${await field(page, "Provisioning URL").inputValue()}${mac}.cfg`)).text();
  const value = (key: string) => new RegExp(`^account.1.${key} = (.*)`, "m").exec(file)?.[1] ?? "";
  const [number, domain] = [value("user_name"), value("sip_server.1.address")];
  return { file, number, domain, login: value("auth_name"), password: value("password") };
}

async function provisionApp(page: Page): Promise<Account> {
  await click(page, "Add mobile app");
  await expect(page.getByRole("img", { name: "QR code for the mobile app" })).toBeVisible();
  const file = await (await fetch(await field(page, "Provisioning URL").inputValue())).text();
  const value = (key: string) => new RegExp(`name="${key}".*?>(.*?)<`).exec(file)?.[1] ?? "";
  const [, number = "", domain = ""] = /sip:(\d+)@([\w.-]+)/.exec(value("reg_identity")) ?? [];
  return { number, domain, login: value("userid"), password: value("passwd") };
}

/** Returns the registered phones, and the number that the reception's night mode key dials. */
async function setUpPhones(page: Page, { plugIn }: Practice): Promise<[Phones, string]> {
  const openDeskPhone = async (person: string) => {
    await openPhones(page, person);
    await follow(page, "Yealink T54W");
  };
  const deskPhone = async (person: string) => {
    await openDeskPhone(person);
    return plugIn(await provision(page));
  };
  await openDeskPhone("Amy Archer");
  await click(page, "Add key");
  await page.getByRole("radio", { name: "Night mode" }).check();
  await choose(page, "Night mode to switch", /Night mode/);
  await submitDialog(page, "Apply");
  await save(page);
  const amy = await provision(page);
  const [nurse, leeds] = [await deskPhone("Ben Baker"), await deskPhone("Jo Jones")];
  const desk = await deskPhone("Zoë Quist");

  await openPhones(page, "Zoë Quist");
  const mobile = await plugIn(await provisionApp(page));
  await click(page, "Add desk phone");
  await field(page, "MAC address").fill(newMac());
  await choose(page.getByRole("dialog"), "Vendor", "Yealink");
  await choose(page, "Model", "W70B");
  await click(page, "Create phone");
  const [dect, reception] = [await plugIn(await provision(page)), await plugIn(amy)];
  return [{ reception, nurse, leeds, desk, dect, mobile }, /^linekey\.2\.value = (.*)/m.exec(amy.file)?.[1] ?? ""];
}

async function logInWithSecondFactor(page: Page, email: string) {
  const fromMenu = async (name: string) => {
    await click(page, "Account menu");
    await page.getByRole("menuitem", { name }).click();
  };
  await fromMenu("My account");
  await click(page, "Set up");
  const secret = await field(page, "Setup key").inputValue();
  await field(page, "Your password").fill(PASSWORD);
  await field(page, "Authentication code").fill(totp(secret));
  await click(page, "Turn on");
  await click(page, "Done");
  await fromMenu("Log out");
  await field(page, "E-mail address").fill(email);
  await field(page, "Password").fill(PASSWORD);
  await click(page, "Log in");
  await field(page, "Authentication code").fill(totp(secret, 1));
  await click(page, "Log in");
  await expect(page.getByRole("button", { name: "Account menu" })).toBeVisible();
}

async function openSchedule(page: Page) {
  await openPage(page, "Business hours");
  await follow(page, "Surgery hours");
}

/** Adds England's holidays, and a closure around today, during which the dentist takes the calls. */
async function addHolidays(page: Page) {
  const dialog = page.getByRole("dialog");
  await openSchedule(page);
  await click(page, "New holiday list");
  await field(dialog, "Name").fill("Closed days");
  await choose(dialog, "Public holidays of", "United Kingdom");
  await choose(dialog, "Region", "England");
  await click(dialog, "Add closed days");
  await field(dialog, "Occasion").fill("Training");
  await dialog.getByLabel("First day").fill(local(-24).slice(0, 10));
  await dialog.getByLabel("Last day").fill(local(24).slice(0, 10));
  await submitDialog(page);
  await choose(page, "On holidays", "Ring an extension");
  await choose(region(page, "Holidays"), /^Extension/, "Zoë Quist");
  await save(page);
}

async function checkCalls(page: Page, practice: Practice, phones: Phones, nightKey: string) {
  const { carrier, dids, mailsTo } = practice;
  const { reception, nurse, leeds, desk, dect, mobile } = phones;
  const callMain = async () => {
    const call = await carrier.call(dids.main, PATIENT);
    expect(statusOf(call.message), call.message).toBe(200);
    return call;
  };
  const talk = (...calls: Call[]) => Promise.all(calls.map(({ audio }) => audio.hears(Audio.VOICE)));
  const reachesMailboxAtOnce = async () => {
    const call = await callMain();
    await call.audio.hears(MAILBOX);
    expect(reception.hasRung).toBe(false);
    return call;
  };

  await test.step("the greeting, the ring group, its name prefix and the music on hold", async () => {
    const call = await callMain();
    const answered = await reception.answer();
    await call.audio.hears(WELCOME);
    expect(header(answered.message, "From")).toContain('"Desk: ');
    await nurse.missesCall();
    await talk(call, answered);
    await reception.hold(answered);
    await call.audio.hears(MUSIC);
    await carrier.hangUp(call);
  });

  await test.step("the overflow to the shared mailbox, its greeting, MWI and both e-mails", async () => {
    const call = await callMain();
    await Promise.all([reception.missesCall(), nurse.missesCall()]);
    await call.audio.hearsEndOf(MAILBOX);
    await call.audio.speaks(4);
    await carrier.hangUp(call);
    for (const phone of [reception, nurse]) await phone.receives("NOTIFY", "Voice-Message: 1/0");
    for (const name of ["desk", "owner"]) {
      await expect.poll(() => mailsTo(address(practice, name))).toEqual([expect.stringContaining("audio/")]);
    }
  });

  await test.step("the night mode key, and the mailbox from home", async () => {
    await reception.subscribe(nightKey, "dialog");
    await reception.receives("NOTIFY", "<state>terminated");
    await reception.call(nightKey);
    await reception.receives("NOTIFY", "<state>confirmed");
    const call = await reachesMailboxAtOnce();
    await carrier.press(call, "*");
    await call.audio.hearsEndOf(MAILBOX);
    await carrier.press(call, `${PIN}#`);
    await call.audio.hears(Audio.VOICE);
    await carrier.hangUp(call);
    await reception.call(nightKey);
    await reception.receives("NOTIFY", "<state>terminated");
  });

  await test.step("dial-by-name rings the dentist's desk phone, DECT handset and mobile app", async () => {
    const call = await carrier.call(dids.patients, PATIENT);
    await call.audio.hears(MENU);
    await carrier.press(call, "1784#1");
    const answered = await mobile.answer();
    expect(header(answered.message, "From")).toContain('"Patient: ');
    await Promise.all([desk.missesCall(), dect.missesCall(), talk(call, answered)]);
    await carrier.hangUp(call);
  });

  await test.step("the blocklist", async () => {
    expect(statusOf((await carrier.call(dids.main, NUISANCE)).message)).toBe(603);
    expect(reception.hasRung).toBe(false);
  });

  await test.step("outside the opening hours, and on holidays", async () => {
    await openSchedule(page);
    await setHours(page, 3, 6);
    await save(page);
    await carrier.hangUp(await reachesMailboxAtOnce());
    await addHolidays(page);
    const [call] = await Promise.all([callMain(), dect.answer(), desk.missesCall(), mobile.missesCall()]);
    await carrier.hangUp(call);
    await openNumber(page, dids.main);
    const route = region(page, "Where calls go");
    await expect(route).toContainText("The night mode is off.");
    await route.getByLabel("At another time").fill(`${new Date().getFullYear() + 1}-12-25T10:00`);
    await expect(route).toContainText("is a holiday: Christmas Day");
  });

  await test.step("each branch's emergency calls present its own number", async () => {
    for (const [phone, did, street] of [
      [leeds, dids.leeds, "1 Park Row"],
      [reception, dids.main, "8 River Walk"],
    ] as const) {
      const [call, answered] = await Promise.all([phone.call("999"), carrier.answer()]);
      expect(header(answered.message, "From")).toContain(did);
      await phone.hangUp(call);
      await expect.poll(() => mailsTo(address(practice, "manager")).join()).toContain(street);
    }
  });
}

test("an office manager sets up a dental practice, and its calls work", async ({ page, logIn, practice }) => {
  test.setTimeout(900_000);
  await acceptEffects(page);
  const email = address(practice, "manager");
  await logIn("tenant_admin", { tenant: practice.tenant, user: { email, password: PASSWORD } });
  await test.step("two-factor login", () => logInWithSecondFactor(page, email));
  await test.step("two branches", () => addLocations(page, practice));
  await test.step("twelve people", () => importPeople(page, practice));
  await expect.poll(() => PEOPLE.filter((_, at) => !practice.mailsTo(address(practice, `staff${at}`))[0])).toEqual([]);
  await test.step("the shared mailbox", () => addMailbox(page, practice));
  await test.step("the ring group", () => addRingGroup(page));
  await test.step("opening hours, greeting and night mode", () => addSchedule(page));
  await test.step("the menu with dial-by-name", () => addMenu(page));
  await test.step("the numbers", () => routeNumbers(page, practice));
  await test.step("music on hold and the blocklist", () => chooseMusicAndBlock(page));
  const [phones, nightKey] = await test.step("the phones", () => setUpPhones(page, practice));
  await checkCalls(page, practice, phones, nightKey);
});
