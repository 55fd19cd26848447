import { SIP_PASSWORD, TANDEM_URL, choose, expect, openPage, openTab, test } from "../fixtures";
import { pageFaults, settled } from "../support/inspect.ts";
import { placeCall } from "../support/sipPeers.ts";

test("a missed call to a ring group is one row, with its legs and its timeline", async ({
  page,
  api,
  makeTenant,
  logIn,
}) => {
  const tenant = await makeTenant();
  const steps = {
    hours: { schedule: { open: ["Mon-Fri 09:00-17:30"] }, then: { open: "desk", closed: "desk" } },
    desk: { dial: { to: ["102", "103"] } },
  };
  await api.put(`/v1/tenants/${tenant}/extensions/103`, { name: "Cy", password: SIP_PASSWORD });
  await api.put(`/v1/tenants/${tenant}/flows/front`, { start: "hours", steps });
  await api.put(`/v1/tenants/${tenant}/numbers/610`, { to: { flow: "front" } });
  const node = new URL(TANDEM_URL).hostname;
  await placeCall({ node, domain: `${tenant}.example.com`, number: "101", password: SIP_PASSWORD }, "610");

  await logIn("tenant_admin", { tenant });
  await openPage(page, "Calls");
  const row = page.getByRole("row", { name: "Ann" });
  await expect(row).toHaveText([/610.*Missed/]);
  await choose(page, "Outcome", "Answered");
  await expect(row).toHaveCount(0);
  await page.getByRole("button", { name: "Clear search" }).click();

  await row.getByRole("link").first().click();
  await expect(page.getByRole("heading", { name: "Call from 101 to 610" })).toBeVisible();
  await expect(page.getByRole("table", { name: "Legs" }).getByRole("row", { name: /Ben|Cy/ })).toHaveCount(2);
  const timeline = page.getByRole("region", { name: "Timeline" });
  await expect(timeline).toContainText("Tried Cy (103): Phone not registered");
  await expect(timeline).toContainText(/Business hours: (open|closed)/);
  await settled(page);
  expect(await pageFaults(page)).toEqual([]);
});

test("a supervisor goes from the missed calls of a number to those that need a callback", async ({ page, logIn }) => {
  await logIn("supervisor", { tenant: "acme" });
  await openTab(page, "Reports", "Missed calls");
  await expect(page.getByRole("table", { name: "By hour" })).toContainText(/\d\d:00/);
  await settled(page);
  expect(await pageFaults(page)).toEqual([]);

  await page.getByRole("table", { name: "By number" }).getByRole("link").first().click();
  const rows = page.getByRole("row", { name: "Inbound" });
  await expect(rows.first()).toContainText(/(Missed|Voicemail).*called (back|again)/i);
  await page.getByRole("button", { name: "Remove the filter" }).click();
  await choose(page, "Callback", "Not called back");
  await expect(rows.first()).toContainText("Not called back");
  await expect(rows.filter({ hasNotText: "Not called back" })).toHaveCount(0);
});

test("the pages of calls are tabs of two entries, and keep their addresses", async ({ page, logIn }) => {
  const sidebar = page.getByRole("navigation", { name: "Main" });
  const tabsOf = (name: string) => page.getByRole("main").getByRole("navigation", { name }).getByRole("link");
  await logIn("tenant_admin", { tenant: "acme", path: "/t/acme/cdrs" });
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("Calls");
  await expect(tabsOf("Calls")).toHaveText(["Call history", "Call records", "Live calls"]);
  await expect(sidebar.getByRole("link", { name: "Calls", exact: true })).toHaveAttribute("aria-current", "page");

  await openPage(page, "Reports");
  await expect(tabsOf("Reports")).toHaveText(["Usage", "Missed calls", "Queue reports"]);
  await choose(page, "Period", "7 days");
  await tabsOf("Reports").getByText("Missed calls").click();
  await expect(page).toHaveURL("/t/acme/missed-calls?period=7d");

  await logIn("user", { tenant: "acme", extension: "101", path: "/t/acme/history" });
  await expect(tabsOf("Calls")).toHaveText(["Call history", "Call records"]);
  await expect(sidebar.getByRole("link", { name: "Reports" })).toBeHidden();
});

test("a phone's screen shows several calls, and the filters on request", async ({ page, logIn }) => {
  await page.setViewportSize({ width: 390, height: 844 });
  await logIn("tenant_admin", { tenant: "acme", path: "/t/acme/history" });
  await expect(page.getByRole("table", { name: "Call history" }).getByRole("link").nth(4)).toBeInViewport({ ratio: 1 });
  expect(await pageFaults(page)).toEqual([]);
  await expect(page.getByRole("button", { name: "Export CSV" })).toBeHidden();
  await page.getByRole("button", { name: "Filters", exact: true }).click();
  await choose(page, "Outcome", "Answered");
  await expect(page).toHaveURL(/outcome=answered/);
});
