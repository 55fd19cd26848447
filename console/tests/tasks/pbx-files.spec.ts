// A tenant administrator's work with files: phone provisioning, phone lists and greetings.

import { randomBytes } from "node:crypto";
import { fileURLToPath } from "node:url";
import type { Page } from "@playwright/test";
import { type Schemas, choose, expect, test } from "../fixtures";

const GREETING = fileURLToPath(new URL("../../../crates/prompts/en/goodbye.wav", import.meta.url));

const click = (page: Page, name: string) => page.getByRole("button", { name, exact: true }).click();
const newMac = () => `0015${randomBytes(4).toString("hex")}`;

async function chooseFile(
  page: Page,
  label: string,
  file: string | { name: string; mimeType: string; buffer: Buffer },
) {
  const chooser = page.waitForEvent("filechooser");
  await page.getByLabel(label, { exact: true }).click();
  await (await chooser).setFiles(file);
}

async function addKey(page: Page, type: string, fill: () => Promise<void>) {
  await click(page, "Add key");
  await page.getByRole("dialog").getByText(type, { exact: true }).click();
  await fill();
  await click(page, "Apply");
  await expect(page.getByRole("dialog")).toBeHidden();
}

test("provisions a Yealink with its keys", async ({ page, request, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const mac = newMac();
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/phones` });
  await click(page, "Add desk phone");
  await page.getByRole("textbox", { name: "MAC address" }).fill(mac.toUpperCase().replace(/(..)(?=.)/g, "$1:"));
  await choose(page.getByRole("dialog"), "Vendor", "Yealink");
  await choose(page, "Model", "T54W");
  await choose(page, "Extension", "Ann");
  await click(page, "Create phone");

  await addKey(page, "BLF", () => choose(page, "Colleague", "Ben"));
  await addKey(page, "Speed dial", () => page.getByRole("textbox", { name: "Number to dial" }).fill("020 7946 0000"));
  await addKey(page, "Parking", () => page.getByRole("textbox", { name: "Parking slot" }).fill("2"));
  await page.getByRole("button", { name: "Key 3: Slot 2" }).dragTo(page.getByRole("button", { name: "Key 2" }));
  await click(page, "Save");
  await expect(page.getByText("Phone saved")).toBeVisible();

  await click(page, "Create provisioning URL");
  const url = await page.getByRole("textbox", { name: "Provisioning URL" }).inputValue();
  await expect(page.getByText("The phone has not fetched its configuration yet.")).toBeVisible();
  const file = await (await request.get(`${url}${mac}.cfg`)).text();
  await expect(page.getByText("The phone was provisioned")).toBeVisible();
  expect(file).toContain("account.1.user_name = 101");
  expect(file.match(/linekey\.[234]\.value = .*/g)).toEqual([
    "linekey.2.value = 102",
    "linekey.3.value = *52",
    "linekey.4.value = 02079460000",
  ]);

  await click(page, "Show admin password");
  const password = page.getByRole("textbox", { name: "Admin password" });
  expect(file).toContain(`static.security.user_password = admin:${await password.inputValue()}\n`);
  await page.getByRole("switch", { name: "Managed security" }).click({ force: true });
  await click(page, "Save");
  await expect(password).toBeHidden();
});

test("gives a phone a key profile, a second line and a module", async ({ page, api, makeTenant, logIn }) => {
  const [tenant, mac] = [await makeTenant(), newMac()];
  const phone = `/v1/tenants/${tenant}/devices/${mac}`;
  await api.put(phone, { vendor: "yealink", model: "t54w", extension: "101", keys: ["*51"] });
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/key-profiles` });
  await page.getByRole("link", { name: "Add key profile" }).click();
  await page.getByRole("textbox", { name: "Name" }).fill("Front desk");
  await addKey(page, "Feature", () => choose(page, "Function", "Do not disturb"));
  await click(page, "Save");
  await expect(page.getByText("Key profile saved")).toBeVisible();

  await page.goto(`/t/${tenant}/phones/${mac}`);
  await choose(page, "Key profile", "Front desk");
  await choose(page, "Expansion module", "EXP50");
  await choose(page, "Further lines", "Ben");
  await page.keyboard.press("Escape");
  await expect(page.getByRole("button", { name: "Key 1: Do not disturb" })).toBeDisabled();
  await addKey(page, "BLF", async () => {
    await choose(page, "Colleague", "Ben");
    await page.getByRole("textbox", { name: "Text on the phone" }).fill("Surgery");
  });
  await click(page, "Save");
  await expect(page.getByText("Phone saved")).toBeVisible();
  expect(await api.get(phone)).toMatchObject({
    lines: ["102"],
    key_profile: "front-desk",
    expansion_modules: ["exp50"],
    function_keys: [
      { type: "parking", value: "1" },
      { type: "blf", value: "102", label: "Surgery" },
    ],
  });
});

test("sets up the mobile app, with an operator's override", async ({ page, request, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  await logIn("operator", { path: `/t/${tenant}/phone-overrides` });
  await click(page, "Add override");
  await page.getByRole("textbox", { name: "Name" }).fill("srtp");
  await choose(page.getByRole("dialog"), "Vendor", "Linphone");
  await page.getByRole("textbox", { name: "Settings" }).fill("sip/media_encryption = srtp");
  await click(page, "Save");
  await expect(page.getByText("Override saved")).toBeVisible();

  await page.goto(`/t/${tenant}/extensions/101`);
  await page.getByRole("tab", { name: "Phone setup" }).click();
  await click(page, "Add mobile app");
  await expect(page.getByRole("img", { name: "QR code for the mobile app" })).toBeVisible();
  const url = await page.getByRole("textbox", { name: "Provisioning URL" }).inputValue();
  expect(await (await request.get(url)).text()).toContain('name="media_encryption" overwrite="true">srtp<');
  await page.getByRole("link", { name: "Mobile app" }).click();
  await click(page, "Show file");
  await expect(page.getByText(/reg_identity.*sip:101@/)).toBeVisible();
});

test("imports a list of phones with a column mapping", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const [first, second] = [newMac(), newMac()];
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/phones` });
  await page.getByRole("link", { name: "Import list" }).click();
  const buffer = Buffer.from(`MAC,Seat\n${first},101\n${second},102\n`);
  await chooseFile(page, "Phone list", { name: "phones.csv", mimeType: "text/csv", buffer });
  await click(page, "Preview");
  await expect(page.getByText("Vendor: This value is missing or invalid.")).toBeVisible();
  await choose(page, "Vendor", "Snom");
  await choose(page, "Model", "D785");
  await click(page, "Preview");
  await page.getByLabel("Import Seat as").selectOption("Extension");
  await click(page, "Preview");
  await click(page, "Import 2 phones");
  await expect(page.getByRole("cell", { name: "102 – Ben" })).toBeVisible();
  const device = await api.get(`/v1/tenants/${tenant}/devices/${first}`);
  expect(device).toMatchObject({ vendor: "snom", model: "d785", extension: "101" });
});

test("uploads a greeting, plays it, and records another", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/greetings` });
  await click(page, "Add greeting");
  await chooseFile(page, "File", { name: "Our menu.wav", mimeType: "audio/wav", buffer: Buffer.from("not audio") });
  await click(page, "Save greeting");
  await expect(page.getByLabel("File", { exact: true })).toHaveAttribute("aria-invalid", "true");
  await chooseFile(page, "File", GREETING);
  await click(page, "Save greeting");
  await click(page, "Play Our menu");
  const player = page.getByRole("row").getByLabel("Our menu", { exact: true });
  await expect.poll(() => player.evaluate((audio: HTMLAudioElement) => audio.duration)).toBeGreaterThan(0.2);

  await click(page, "Add greeting");
  await page.getByText("Record", { exact: true }).click();
  await click(page, "Start recording");
  await expect(page.getByRole("timer")).toHaveText(/0:(?!00)\d\d/);
  await click(page, "Stop recording");
  await expect(page.getByLabel("Preview")).toBeVisible();
  await page.getByRole("textbox", { name: "Name" }).fill("closed");
  await click(page, "Save greeting");
  await expect(page.getByRole("button", { name: "Play closed" })).toBeVisible();
  const { items } = await api.get<{ items: Schemas["ObjectView"][] }>(`/v1/tenants/${tenant}/objects`);
  expect(items.map(({ name }) => name)).toEqual(["Our-menu", "closed"]);
});
