import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { SIP_PASSWORD, TANDEM_URL, choose, expect, openPage, unique } from "../fixtures.ts";
import { pageFaults } from "../support/inspect.ts";
import { placeCall } from "../support/sipPeers.ts";
import { test } from "../support/softphone.ts";

const uniqueNumber = () => `+3546${String(Math.random()).slice(2, 8)}`;

/** An EspoCRM in which every number belongs to Dana. */
async function startCrm(): Promise<string> {
  const server = createServer((request, response) => {
    const isAllowed = request.headers["x-api-key"] === "right" || request.url === "/";
    const body = { id: "k1", user: { id: "u1" }, list: [{ id: "c1", name: "Dana Reyes", accountName: "Northwind" }] };
    response.writeHead(isAllowed ? 200 : 401).end(JSON.stringify(body));
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test("connects a CRM, tests it, and gets a screen pop", async ({ api, office, makeTenant }) => {
  const [url, did, caller, customer] = [await startCrm(), uniqueNumber(), uniqueNumber(), await makeTenant()];
  await api.put(`/v1/inner-networks/${encodeURIComponent("127.0.0.1/32")}`, {});
  await api.put(`/v1/tenants/${office.tenant}/numbers/${did}`, { to: { extension: "101" } });
  await api.put(`/v1/tenants/${customer}/numbers/${caller}`, { to: { extension: "101" } });
  await api.put(`/v1/tenants/${customer}/extensions/101`, { caller_id: caller, password: SIP_PASSWORD });
  const ann = await office.phoneOf("101", { role: "tenant_admin", page: "crms" });
  const { page } = ann;
  const button = (name: string) => page.getByRole("button", { name, exact: true });
  await button("Connect EspoCRM").click();
  await page.getByRole("textbox", { name: "URL" }).fill(url);
  await page.getByRole("textbox", { name: "API key" }).fill("wrong");
  await button("Connect").click();
  await page.getByRole("textbox", { name: "Phone number" }).fill(caller);
  await button("Look up").click();
  await expect(page.getByRole("alert", { name: "The lookup failed" })).toContainText("401");
  await page.getByRole("textbox", { name: "API key" }).fill("right");
  await button("Save").click();
  await expect(page.getByText("Settings saved")).toBeVisible();
  await button("Look up").click();
  await expect(page.getByText("Dana Reyes, Northwind")).toBeVisible();

  await openPage(page, "Click to call");
  await page.getByRole("radio", { name: "When I answer" }).check();
  const node = new URL(TANDEM_URL).hostname;
  const status = placeCall({ node, domain: `${customer}.example.com`, number: "101", password: SIP_PASSWORD }, did);
  const pop = page.getByRole("status", { name: "Caller's record" });
  await expect(pop).toContainText("Dana Reyes");
  await expect(pop.getByRole("link", { name: "Open in EspoCRM" })).toHaveAttribute("href", `${url}/#Contact/view/c1`);
  expect(await pageFaults(page)).toEqual([]);
  const opened = page.context().waitForEvent("page");
  await ann.answer();
  await expect(await opened).toHaveURL(`${url}/#Contact/view/c1`);
  expect(await status).toBe(200);
  await ann.press("Hang up");
  await expect(pop).toBeHidden();
});

test("imports and edits contacts, and calls one by a link and from the softphone", async ({ office }) => {
  const ann = await office.phoneOf("101", { role: "tenant_admin", page: "phone-book" });
  const [{ page }, ben] = [ann, await office.phoneOf("102")];
  const button = (name: string) => page.getByRole("button", { name, exact: true });
  await button("Import").click();
  const buffer = Buffer.from("Name,Company,Mobile\nDana Reyes,Northwind,+44 7700 900123\nBob,,\n");
  await page.locator("input[type=file]").setInputFiles({ name: "contacts.csv", mimeType: "text/csv", buffer });
  await expect(page.getByRole("dialog")).toContainText("Contacts without a phone number are skipped: Bob.");
  await button("Import 1 contact").click();
  await expect(page.getByRole("table", { name: "Contacts", exact: true })).toContainText("Northwind");
  await button("Add contact").click();
  await page.getByRole("dialog").getByRole("textbox", { name: "Name" }).fill("Front door");
  await page.getByRole("textbox", { name: "Phone number" }).fill("102");
  await button("Save").click();

  await page.getByRole("link", { name: "102" }).click();
  await page.goto(page.url().replace("=102", `=${encodeURIComponent("tel:1-02;ext=4")}`));
  await expect(page.getByRole("heading", { name: "Call 102?" })).toBeVisible();
  await ann.shows("Ready");
  await button("Ring my phone").click();
  await ann.answer();
  await ben.answer();
  await ann.press("Hang up");
  await ben.shows("Ready");

  await ann.open();
  await ann.panel.getByText("Contacts", { exact: true }).click();
  await ann.panel.getByRole("searchbox", { name: "Search contacts" }).fill("front");
  await ann.panel.getByRole("button", { name: /Front door/ }).click();
  await ben.answer();
  await page.goto(page.url().replace(/=.*/, "=*72102"));
  await expect(page.getByText("The link has no phone number")).toBeVisible();
});

test("the provider copies a template, and sees a mistake at its field", async ({ page, api, logIn }) => {
  const name = unique("desk");
  await logIn("operator", { path: "/crm-templates" });
  await page.getByRole("button", { name: "Add CRM template" }).click();
  await page.getByRole("dialog").getByRole("textbox", { name: "Name" }).fill(name);
  await choose(page, "Start from", "Zammad");
  const definition = page.getByRole("textbox", { name: "Definition" });
  const text = await definition.inputValue();
  await definition.fill(text.replace("{{call_id}}", "{{callid}}"));
  await page.getByRole("button", { name: "Save" }).click();
  await expect(definition).toHaveAccessibleDescription(/step 1: the variable "callid" is not set here/);
  await definition.fill(text);
  await page.getByRole("button", { name: "Save" }).click();
  await expect(page.getByText("CRM template saved")).toBeVisible();
  await api.delete(`/v1/crm-templates/${name}`);
});
