// Analogue adapters, DECT bases, the app Groundwire and firmware.

import { randomBytes } from "node:crypto";
import type { Page } from "@playwright/test";
import { type Schemas, choose, expect, openPage, test } from "../fixtures.ts";
import { inspect } from "../support/shot.ts";

const newMac = () => `000b82${randomBytes(3).toString("hex")}`;
const click = (page: Page, name: string) => page.getByRole("button", { name, exact: true }).first().click();
const field = (page: Page, name: string) => page.getByRole("textbox", { name, exact: true });

async function addDevice(page: Page, vendor: string, model: string): Promise<string> {
  const [mac, dialog] = [newMac(), page.getByRole("dialog")];
  await click(page, "Add desk phone");
  await dialog.getByRole("textbox", { name: "MAC address" }).fill(mac);
  await choose(dialog, "Vendor", vendor);
  await choose(dialog, "Model", model);
  await choose(dialog, "Extension", /Ann/);
  await click(page, "Create phone");
  await expect(page.getByRole("heading", { name: `${vendor} ${model}` })).toBeVisible();
  return mac;
}

for (const { vendor, model, hint, file } of [
  { vendor: "Grandstream", model: "HT814", hint: "up to port 4", file: "cfgMAC.xml" },
  { vendor: "Cisco", model: "ATA191", hint: "up to port 2", file: "" },
  { vendor: "Gigaset", model: "N670", hint: "with its number as the PIN", file: "MAC.xml" },
]) {
  test(`provisions a ${vendor} ${model} with two lines`, async ({ page, request, makeTenant, logIn }) => {
    const tenant = await makeTenant();
    await logIn("tenant_admin", { tenant, path: `/t/${tenant}/phones` });
    const mac = await addDevice(page, vendor, model);
    await expect(page.getByText(hint)).toBeVisible();
    await expect(page.getByText("Key profile")).toHaveCount(0);
    await choose(page, "Further lines", /Ben/);
    await page.keyboard.press("Escape");
    await click(page, "Save");
    await expect(page.getByText("Phone saved")).toBeVisible();
    await click(page, "Create provisioning URL");
    const url = await field(page, "Provisioning URL").inputValue();
    await inspect(page, model);

    let text = await (await request.get(url + file.replace("MAC", mac))).text();
    // A Cisco's first file only names the second.
    const second = !file && /http[^<"\s]+\.xml/.exec(text)?.[0].replace("$MA", mac);
    if (second) text = await (await request.get(second)).text();
    expect(text).toContain("Ann");
    expect(text).toContain("Ben");
  });
}

test("an operator gives a model a firmware URL", async ({ page, api, makeTenant, logIn }) => {
  const [tenant, mac, url] = [await makeTenant(), newMac(), "https://files.example.net/ht802"];
  await api.put(`/v1/tenants/${tenant}/devices/${mac}`, { vendor: "grandstream", model: "ht802", extension: "101" });
  await logIn("operator");
  await openPage(page, "Phone firmware");
  await click(page, "Add firmware");
  const dialog = page.getByRole("dialog");
  await dialog.getByRole("textbox", { name: "Name" }).fill("ht802");
  await choose(dialog, "Vendor", "Grandstream");
  await choose(dialog, "Model", "HT802");
  await dialog.getByRole("textbox", { name: "URL" }).fill(url);
  await inspect(page, "firmware-dialog");
  await click(page, "Save");
  await page.getByRole("cell", { name: "Grandstream HT802" }).click();
  await dialog.getByText("Change history").click();
  await expect(dialog.getByText(/pat-\w+@example.com/)).toBeVisible();

  await page.goto(`/t/${tenant}/phones/${mac}`);
  await expect(page.getByText(`Firmware: ${url}`)).toBeVisible();
  await click(page, "Show file");
  await expect(page.getByText(/P192.*files\.example\.net/)).toBeVisible();
  await inspect(page, "firmware-of-phone");
  await page.getByRole("link", { name: "Firmware", exact: true }).click();
  await expect(page.getByRole("row", { name: /HT802/ })).toBeVisible();
  await inspect(page, "firmware");
  await click(page, "Delete");
  await dialog.getByRole("button", { name: "Delete" }).click();
  await expect(page.getByText("No phone firmware yet")).toBeVisible();
});

test("sets up Groundwire on the mobile that shows the page", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  await page.setViewportSize({ width: 390, height: 844 });
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/extensions/101` });
  await page.getByRole("tab", { name: "Phone setup" }).click();
  await page.getByRole("radio", { name: "Groundwire" }).check();
  await inspect(page, "apps");
  await click(page, "Add mobile app");
  await expect(page.getByText("Groundwire needs provisioning over HTTPS.")).toBeVisible();
  const devices = await api.get<{ items: Schemas["Device"][] }>(`/v1/tenants/${tenant}/devices`);
  expect(devices.items).toMatchObject([{ vendor: "acrobits", model: "groundwire", extension: "101" }]);

  // The test's cluster has no HTTPS. This is the link of one that has.
  const url = "provlinkbs://pbx.example.net/provision/secret/020000000001.xml";
  await page.route("**/tokens", (route) => route.fulfill({ status: 201, json: { url } }));
  await page.getByRole("link", { name: "Mobile app (Groundwire)" }).click();
  await click(page, "Create QR code");
  await expect(page.getByRole("img", { name: "QR code for the mobile app" })).toBeVisible();
  await expect(page.getByRole("link", { name: "Open in Groundwire" })).toHaveAttribute("href", url);
  await inspect(page, "groundwire");
});
