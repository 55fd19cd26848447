// Notes on calls, the page of a contact, and the notices of missed calls.

import { expect, openPage, phoneText, unique } from "../fixtures.ts";
import { inspect, shot } from "../support/shot.ts";
import { startCarrier } from "../support/sipPeers.ts";
import { test } from "../support/softphone.ts";

const block = (): string => `+44770${String(Date.now()).slice(-6)}`;

test("a note from the softphone appears on the contact's page", async ({ office, api, page, logIn }) => {
  const [at, carrier] = [`/v1/tenants/${office.tenant}`, await startCarrier("486 Busy Here")];
  const [own, texter, customer] = [`${block()}1`, `${block()}2`, "+3545550188"];
  await api.put(`/v1/trunks/${unique("carrier")}`, { proxy: carrier.proxy, prefixes: [customer] });
  await api.put(`${at}/numbers/${own}`, { to: { extension: "101" }, sms: { extensions: ["101"] } });
  await api.put(`${at}/numbers/${texter}`, { to: { extension: "102" }, sms: {} });
  await api.post(`${at}/sms`, { from: texter, to: own, text: "Is my order ready?" });
  const ann = await office.phoneOf("101", { page: "phone-book" });
  await ann.dial(customer);
  await expect.poll(() => carrier.invites.length).toBeGreaterThan(0);
  await ann.panel.getByText("History", { exact: true }).click();
  await ann.press("Add note");
  const note = ann.page.getByRole("dialog", { name: "Note on the call" });
  await note.getByLabel("Outcome").fill("quote sent");
  await note.getByRole("textbox", { name: "Note" }).pressSequentially("Wants 20 chairs");
  await inspect(ann.page, "note");
  await note.getByRole("button", { name: "Save" }).click();
  await expect(ann.panel.getByRole("list", { name: "Recent calls" })).toContainText("quote sent");
  await inspect(ann.page, "softphone");
  carrier.stop();

  await logIn("tenant_admin", { tenant: office.tenant, path: `/t/${office.tenant}/history` });
  await page.getByRole("link", { name: phoneText(customer) }).click();
  await expect(page.getByRole("region", { name: "Notes" })).toContainText("Wants 20 chairs");
  await page.getByRole("button", { name: "Add to phone book" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByRole("textbox", { name: "Name" }).fill("Dana Reyes");
  await dialog.getByRole("button", { name: "Add a number" }).click();
  await dialog.getByLabel("Phone number 2").fill(texter);
  await dialog.getByRole("button", { name: "Save" }).click();
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("Dana Reyes");
  await expect(page.getByRole("region", { name: "SMS" })).toContainText("Is my order ready?");
  await inspect(page, "contact");
  await page.getByRole("link", { name: /^Call of/ }).click();
  await page.getByRole("button", { name: "Add note" }).click();
  await dialog.getByRole("textbox", { name: "Note" }).fill("Offer a discount");
  await dialog.getByRole("button", { name: "Save" }).click();
  await expect(page.getByRole("region", { name: "Notes" })).toContainText(/20 chairs.*discount/);
  await inspect(page, "call");

  await ann.page.getByRole("link", { name: "Dana Reyes" }).click();
  await expect(ann.page.getByRole("region", { name: "SMS" })).toContainText("Is my order ready?");
  await expect(ann.page.getByRole("region", { name: "Notes" })).toContainText("Offer a discount");

  await page.getByRole("link", { name: "Open contact" }).click();
  await page.getByRole("button", { name: "Edit contact" }).click();
  await dialog.getByRole("button", { name: "Delete contact" }).click();
  await page.getByRole("dialog", { name: "Delete Dana Reyes?" }).getByRole("button", { name: /^Delete/ }).click();
  await expect(page.getByText("No contacts yet")).toBeVisible();
});

test("a user adds contacts, but cannot rename a caller", async ({ page, makeTenant, logIn }) => {
  const [tenant, known, unknown] = [await makeTenant(), "+442079460321", "+442079460322"];
  await logIn("user", { tenant, extension: "101", path: `/t/${tenant}/phone-book` });
  const dialog = page.getByRole("dialog");
  const save = async (name: string, number?: string) => {
    await dialog.getByRole("textbox", { name: "Name" }).fill(name);
    if (number) await dialog.getByRole("textbox", { name: "Phone number" }).fill(number);
    await dialog.getByRole("button", { name: "Save" }).click();
  };
  await page.getByRole("button", { name: "Add contact" }).click();
  await save("Dana Reyes", known);
  await expect(page.getByRole("link", { name: "Dana Reyes" })).toBeVisible();
  await expect(page.getByRole("button", { name: "Import" })).toHaveCount(0);
  await page.getByRole("button", { name: "Add contact" }).click();
  await save("The bank", known);
  await expect(dialog).toContainText("is in the phone book already, as Dana Reyes.");
  await shot(page, "user-contact");

  await page.goto(`/t/${tenant}/phone-book/${encodeURIComponent(unknown)}`);
  await page.getByRole("button", { name: "Add to phone book" }).click();
  await save("Dana Reyes");
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("Dana Reyes");
  await expect(page.getByRole("region", { name: "Details" })).toContainText(phoneText(known));
  await expect(page.getByRole("button", { name: "Edit contact" })).toHaveCount(0);
  await inspect(page, "user-contact-page");
});

test("a DID sends an e-mail and a text after a missed call", async ({ page, api, makeTenant, logIn }) => {
  const [tenant, did] = [await makeTenant(), `${block()}3`];
  const url = `/v1/tenants/${tenant}/numbers/${did}`;
  await api.put(url, { to: { extension: "101" } });
  await logIn("tenant_admin", { tenant });
  await openPage(page, "Numbers");
  await page.getByRole("link", { name: phoneText(did) }).click();
  const section = page.getByRole("region", { name: "Missed calls" });
  await section.getByLabel("Send an e-mail to").fill("office@example.com");
  await expect(section.getByLabel("Text the caller")).toBeDisabled();
  await page.getByRole("switch", { name: "Send and receive SMS" }).check();
  await section.getByLabel("Text the caller").fill("We will call you back.");
  await page.getByRole("button", { name: "Save" }).click();
  const notices = { emails: ["office@example.com"], text: "We will call you back." };
  await expect.poll(() => api.get(url)).toMatchObject({ missed_calls: notices });
  await inspect(page, "number");
  await page.getByRole("switch", { name: "Send and receive SMS" }).uncheck();
  await page.getByRole("button", { name: "Save" }).click();
  await expect.poll(() => api.get(url)).not.toHaveProperty("missed_calls.text", notices.text);
});
