import { randomInt } from "node:crypto";
import type { Page } from "@playwright/test";
import { type Schemas, choose, expect, test, unique } from "../fixtures";
import { api, makeTenant } from "../support/cluster.ts";
import { pageFaults, settled } from "../support/inspect";

const list = async <Row>(path: string) => (await api.get<{ items: Row[] }>(path)).items;
const alertOf = async (tenant: string) =>
  (await list<Schemas["AlertView"]>("/v1/alerts")).find(({ subject }) => subject === tenant);

/** A tenant that has the alert `low_balance`. */
async function makeLowTenant(): Promise<string> {
  const deck = unique("retail");
  await api.put(`/v1/rate-decks/${deck}`, { currency: "GBP", rates: [{ prefix: "+44", per_minute: "0.012" }] });
  return makeTenant({ currency: "GBP", account: { balance: "1", warn_below: "5", rate_deck: deck } });
}

async function expectNoFaults(page: Page) {
  await settled(page);
  expect(await pageFaults(page)).toEqual([]);
}

test("an operator acknowledges an alert, and finds it in the history after it has ended", async ({ page, logIn }) => {
  const tenant = await makeTenant();
  const did = `/v1/tenants/${tenant}/numbers/+44113${randomInt(1_000_000, 10_000_000)}`;
  const emergency_address = { name: "Acme Ltd", street: "1 Park Row", city: "Leeds", country: "GB" };
  await api.put(did, { to: { extension: "101" }, emergency_address });
  const row = page.getByRole("row", { name: tenant });
  const email = await logIn("operator", { path: "/alerts" });
  await row.getByRole("button", { name: "Acknowledge" }).click({ timeout: 60_000 });
  await expect(row).toContainText(`Acknowledged by ${email}`);
  expect(await alertOf(tenant)).toMatchObject({ acknowledged_by: `user:${email}` });

  await page.getByRole("tab", { name: "History" }).click();
  await expect(row).toContainText(`Active${email}`);
  await api.post(`${did}/emergency-registration`, {});
  await expect(row).not.toContainText("Active", { timeout: 60_000 });
  await expect(row).toContainText(email);
  await expectNoFaults(page);
});

test("an operator silences one subject and then all, and ends the silences", async ({ page, logIn }) => {
  const [tenant, other] = [await makeLowTenant(), await makeLowTenant()];
  const dialog = page.getByRole("dialog");
  const row = (name: string) => page.getByRole("row", { name });
  const silence = async (reason: string, hours: string, scope: RegExp) => {
    await row(tenant).getByRole("button", { name: "Silence" }).click();
    await choose(dialog, "Applies to", scope);
    await dialog.getByRole("textbox", { name: "Duration" }).fill(hours);
    await dialog.getByRole("textbox", { name: "Reason" }).fill(reason);
    await dialog.getByRole("button", { name: "Silence" }).click();
  };
  await logIn("operator", { path: "/alerts" });
  await silence("Too long", "721", /^Only/);
  await expect(dialog).toContainText("from 1 minute to 30 days");
  await dialog.getByRole("button", { name: "Cancel" }).click();
  await silence("Pays on Monday", "2", /^Only/);
  await expect(row(tenant)).toContainText("Silenced until");
  const until = Date.parse((await alertOf(tenant))?.silenced_until ?? "");
  expect((until - Date.now()) / 3_600_000).toBeCloseTo(2, 1);
  expect(await alertOf(other)).not.toHaveProperty("silenced_until");
  await silence("Bank holiday", "1", /^All/);
  await expect(row(other)).toContainText("Silenced until");
  await expectNoFaults(page);

  await page.getByRole("tab", { name: "Silences" }).click();
  await expectNoFaults(page);
  for (const reason of ["Pays on Monday", "Bank holiday"]) {
    await row(reason).getByRole("button", { name: "End" }).click();
    await dialog.getByRole("button", { name: "End" }).click();
    await expect(row(reason)).toBeHidden();
  }
  expect(await alertOf(tenant)).not.toHaveProperty("silenced_until");
});

test("an operator changes a threshold, and a reseller only gets the list", async ({ page, logIn }) => {
  const dialog = page.getByRole("dialog");
  await logIn("operator", { path: "/alerts?tab=thresholds" });
  await page.getByRole("row", { name: "Calls failing" }).getByRole("button", { name: "Edit" }).click();
  await dialog.getByRole("textbox", { name: "Minimum count" }).fill("8");
  await dialog.getByRole("textbox", { name: "Minimum share" }).fill("40");
  await dialog.getByRole("button", { name: "Save" }).click();
  await expect(page.getByRole("row", { name: "Calls failing" })).toContainText("40%");
  expect(await list("/v1/alerts/thresholds")).toContainEqual({ kind: "calls_failing", count: 8, percent: 40 });

  const tenant = await makeLowTenant();
  await logIn("reseller", { tenant, path: "/alerts?tab=thresholds" });
  await expect(page.getByRole("row", { name: tenant })).toContainText("Low balance");
  await expect(page.getByRole("row").getByRole("button", { name: /Acknowledge|Silence/ })).toHaveCount(0);
  await expect(page.getByRole("tab")).toHaveCount(0);
});

test("an alert on calls leads to its trunk, and a failed emergency call has no silence", async ({ page, logIn }) => {
  const items = [
    { kind: "calls_failing", subject: "carrier", resource: "trunk" },
    { kind: "calls_silent", subject: "n1", resource: "node" },
    { kind: "emergency_call_failed", subject: "acme", tenant: "acme" },
  ].map((alert) => ({ id: 1, severity: "critical", message: "", ...alert }));
  await page.route("**/v1/alerts?*", (route) => route.fulfill({ json: { items } }));
  await logIn("operator", { path: "/alerts" });
  await expect(page.getByRole("link", { name: "Calls failing" })).toHaveAttribute("href", "/trunks/carrier");
  await expect(page.getByRole("link", { name: "Calls without audio" })).toHaveAttribute("href", "/cluster");
  await expect(page.getByRole("row", { name: "Emergency call failed" }).getByRole("button")).toHaveText("Acknowledge");
});

test("an alert leads only to a page that the role can open", async ({ page, logIn }) => {
  const tenant = await makeTenant();
  const items = [
    { kind: "audio_at_risk", subject: "n1", message: "Node n1 is slow" },
    { kind: "invoice_overdue", subject: tenant, tenant, message: "Invoice 7 is unpaid" },
  ].map((alert) => ({ id: 1, severity: "warning", ...alert }));
  await page.route("**/v1/alerts?*", (route) => route.fulfill({ json: { items } }));
  const link = (name: string) => page.getByRole("main").getByRole("link", { name });
  await logIn("billing", { path: "/alerts" });
  await expect(link("Invoice overdue")).toHaveAttribute("href", `/t/${tenant}?tab=invoices`);
  await expect(page.getByRole("row", { name: "Audio at risk" })).toBeVisible();
  await expect.soft(link("Audio at risk")).toHaveCount(0);

  await page.getByRole("link", { name: "Dashboard" }).click();
  await expect(link("Invoice 7 is unpaid")).toBeVisible();
  await expect(page.getByText("Node n1 is slow")).toBeVisible();
  await expect(link("Node n1 is slow")).toHaveCount(0);
});
