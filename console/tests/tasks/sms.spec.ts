import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, openPage, test, unique } from "../fixtures.ts";

test("an operator adds a gateway, sees its error, and prices SMS", async ({ page, api, logIn }) => {
  const name = unique("smsc");
  await api.put(`/v1/rate-decks/${name}`, { currency: "GBP" });
  await logIn("operator", { path: "/sms-gateways" });
  await page.getByRole("button", { name: "Add gateway" }).click();
  await page.getByRole("textbox", { name: "Name" }).fill(name);
  await page.getByRole("textbox", { name: "SMSC" }).fill("smsc.example");
  await page.getByRole("textbox", { name: "System ID" }).fill("tandem");
  await page.getByRole("textbox", { name: "Password" }).fill("secret");
  await page.getByRole("button", { name: "Save" }).click();
  await expect(page.getByText("Enter smpp:// or smpps://")).toBeVisible();
  const server = createServer((socket) => socket.on("error", () => socket.destroy()).write("This is no SMSC."));
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  await page.getByRole("textbox", { name: "SMSC" }).fill(`smpp://127.0.0.1:${(server.address() as AddressInfo).port}`);
  await page.getByRole("button", { name: "Save" }).click();
  await expect(page.getByRole("row", { name })).toContainText("does not speak SMPP", { timeout: 30_000 });
  await api.delete(`/v1/sms-gateways/${name}`);
  server.close();

  await page.goto(new URL(`/rate-decks/${name}`, page.url()).href);
  await page.getByRole("tab", { name: "SMS prices" }).click();
  await page.getByRole("button", { name: "Add SMS price" }).click();
  await page.getByRole("textbox", { name: "Prefix" }).fill("+447");
  await page.getByRole("textbox", { name: "Price per part" }).fill("0.035");
  await page.getByRole("button", { name: "Save" }).click();
  await expect(page.getByRole("row", { name: "+447" })).toContainText("0.035");
  await api.delete(`/v1/rate-decks/${name}`);
});

test("an administrator turns SMS on for a DID, and sends one", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const block = `+44770${String(Date.now()).slice(-6)}`;
  const [own, other] = [`${block}1`, `${block}2`];
  await api.put(`/v1/tenants/${tenant}/numbers/${own}`, { to: { extension: "101" } });
  await api.put(`/v1/tenants/${tenant}/numbers/${other}`, { to: { extension: "102" }, sms: {} });
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/numbers/${encodeURIComponent(own)}` });
  await page.getByRole("switch", { name: "Send and receive SMS" }).check();
  await page.getByRole("button", { name: "Save" }).click();
  await expect(page.getByText("Number saved")).toBeVisible();

  await openPage(page, "SMS");
  await page.getByRole("button", { name: "Send SMS" }).click();
  await page.getByRole("textbox", { name: "To", exact: true }).fill(own);
  await page.getByRole("textbox", { name: "Message" }).fill("Your table is ready");
  await page.getByRole("button", { name: "Send", exact: true }).click();
  await expect(page.getByText(/sender's own number/)).toBeVisible();
  await page.getByRole("textbox", { name: "To", exact: true }).fill(other);
  await page.getByRole("button", { name: "Send", exact: true }).click();
  await expect(page.getByRole("row", { name: /Your table is ready.*Delivered/ })).toBeVisible();
  await expect(page.getByRole("row", { name: /Your table is ready.*Received/ })).toBeVisible();

  await api.post(`/v1/tenants/${tenant}/sms`, { from: other, to: own, text: "STOP" });
  await page.getByRole("link", { name: "Opt-outs" }).click();
  await page.getByRole("row", { name: "Sent STOP to" }).getByRole("button", { name: "Remove" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Remove" }).click();
  await expect(page.getByText("Nobody has opted out")).toBeVisible();
});
