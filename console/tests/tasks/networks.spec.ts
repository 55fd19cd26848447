// Where phones may be: SIP proxies and allowed networks, and the refusals of phones.

import { readFileSync } from "node:fs";
import type { Page } from "@playwright/test";
import { SIP_PASSWORD, type Schemas, expect, test } from "../fixtures.ts";
import { inspect } from "../support/shot.ts";
import { SipAgent } from "../support/sipAgent.ts";

const click = (page: Page, name: string) => page.getByRole("button", { name, exact: true }).first().click();

async function addTag(page: Page, label: string | RegExp, text: string) {
  const input = page.getByRole("combobox", { name: label }).or(page.getByRole("textbox", { name: label }));
  await input.fill(text);
  await input.press("Enter");
}

test("an operator lists a push server, and the audit log has the address", async ({ page, api, logIn }) => {
  await logIn("operator", { path: "/settings" });
  await page.getByRole("tab", { name: "SIP proxies" }).click();
  await click(page, "Add SIP proxy");
  const dialog = page.getByRole("dialog");
  await dialog.getByRole("textbox", { name: "Name" }).fill("acrobits");
  await addTag(page, "Networks", "192.0.2.16/30");
  await dialog.getByRole("switch", { name: "Push server" }).check();
  await inspect(page, "proxy-dialog");
  await click(page, "Save");
  await expect(page.getByRole("row", { name: "acrobits 192.0.2.16/30 Push server" })).toBeVisible();
  expect(await api.get("/v1/sip-proxies/acrobits")).toMatchObject({ networks: ["192.0.2.16/30"], push_server: true });
  await inspect(page, "proxies");
  await page.getByRole("cell", { name: "acrobits" }).click();
  await dialog.getByText("Change history").click();
  await expect(dialog.getByText(/pat-\w+@example.com/)).toBeVisible();

  await page.goto("/audit");
  await expect(page.getByRole("row", { name: /acrobits/ }).getByRole("cell", { name: /^127\.0\./ })).toBeVisible();
  await inspect(page, "audit");
});

test("allowed networks are set and emptied for a tenant and an extension", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  await logIn("operator");
  for (const [name, path, url] of [
    ["tenant", "settings", ""],
    ["extension", "extensions/101?tab=settings", "/extensions/101"],
  ] as const) {
    const saved = async () => (await api.get<Schemas["Tenant"]>(`/v1/tenants/${tenant}${url}`)).allowed_networks ?? [];
    await page.goto(`/t/${tenant}/${path}`);
    await addTag(page, "Allowed networks", "office");
    await click(page, "Save");
    await expect(page.getByText(/office"? is neither an address nor a network/)).toBeVisible();
    await page.getByLabel("Allowed networks").first().press("Backspace");
    await addTag(page, "Allowed networks", "198.51.100.0/24");
    await click(page, "Save");
    await expect.poll(saved).toEqual(["198.51.100.0/24"]);
    await page.reload();
    await expect(page.getByText("198.51.100.0/24", { exact: true })).toBeVisible();
    await inspect(page, name);
    await page.getByLabel("Allowed networks").first().press("Backspace");
    await click(page, "Save");
    await expect.poll(saved).toEqual([]);
  }
});

test("each reason of a failed registration has its own title and remedy", async ({ page, makeTenant, logIn }) => {
  const { schemas } = JSON.parse(readFileSync(new URL("../../openapi.json", import.meta.url), "utf8")).components;
  const reasons: string[] = schemas.RefusedView.properties.why.description.match(/(?<=`)\w+(?=`)/g);
  const [tenant, last] = [await makeTenant(), new Date().toISOString()];
  const row = { advice: "from the server", user: "101", from: "192.0.2.1", count: 1, last };
  const items = reasons.map((why) => ({ ...row, why }));
  await page.route("**/registrations/refused*", (route) => route.fulfill({ json: { items } }));
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/registrations?tab=failed` });
  await expect(page.getByRole("row", { name: /192\.0\.2\.1/ })).toHaveCount(reasons.length);
  await expect(page.getByText(/from the server/i)).toHaveCount(0);
  await inspect(page, "reasons");
});

test("the alert of a misused password leads to the refused phone", async ({ page, makeTenant, logIn }) => {
  const tenant = await makeTenant({ allowed_networks: ["198.51.100.0/24"] });
  const account = { number: "101", login: "101", domain: `${tenant}.example.com`, password: SIP_PASSWORD };
  const thief = await SipAgent.start(77, account);
  const outcome = await thief.register().catch(String);
  thief.stop();
  expect(outcome).toMatch(/SIP\/2\.0 403/);
  await logIn("operator", { path: "/alerts" });
  await page.getByRole("link", { name: "SIP password probably stolen" }).first().click();
  await expect(page.getByRole("row", { name: /Network not allowed.*change the stolen password.*\.77/ })).toBeVisible();
  await inspect(page, "misused");
});
