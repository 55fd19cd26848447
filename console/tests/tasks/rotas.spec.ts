// On-call rotas: their form, and each place that routes to one.

import { SIP_PASSWORD, type Schemas, TANDEM_URL, choose, expect, openPage, phoneText, test } from "../fixtures.ts";
import { inspect } from "../support/shot.ts";
import { placeCall } from "../support/sipPeers.ts";

const MOBILE = "+447700900123";
const inDays = (days: number): string => `${new Date(Date.now() + days * 86_400_000).toISOString().slice(0, 10)}T09:00`;

test("an administrator builds a rota with a weekly shift and a swap", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  await logIn("tenant_admin", { tenant });
  await openPage(page, "On-call rotas");
  await page.getByRole("link", { name: "Add rota" }).click();
  await page.getByRole("textbox", { name: "Name" }).fill("Engineers");
  await choose(page, "Members", "Ann");
  await choose(page, "Members", phoneText(MOBILE));
  await page.getByLabel("The first member's turn begins").fill(inDays(-1));
  await page.getByRole("button", { name: "Add weekly shift" }).click();
  await choose(page.getByRole("group", { name: "Shift 1" }), "On call", "Ann");
  await page.getByRole("button", { name: "Add swap" }).click();
  const swap = page.getByRole("group", { name: "Shift 1" });
  await choose(swap, "On call", "Ben");
  await page.getByRole("button", { name: "Create rota" }).click();
  await expect(swap).toContainText("Enter a period or weekly hours.");
  await swap.getByLabel("Until").fill(inDays(2));
  await choose(page, "Then ring", "Ben");
  await page.getByRole("button", { name: "Create rota" }).click();

  await expect(page.getByRole("region", { name: "On call now" }).getByRole("status")).toHaveText("102 – Ben");
  await expect(page.getByRole("table", { name: "Coming handovers" })).toContainText(phoneText(MOBILE));
  const rota = await api.get<Schemas["Rota"]>(`/v1/tenants/${tenant}/rotas/engineers`);
  expect(rota).toMatchObject({ members: ["101", MOBILE], starts: inDays(-1), escalation: ["102"] });
  expect(rota.shifts).toMatchObject([
    { to: "102", until: inDays(2) },
    { to: "101", hours: { open: ["Sat-Sun 00:00-24:00"] } },
  ]);
  await inspect(page, "rota");
  await openPage(page, "On-call rotas");
  await expect(page.getByRole("row", { name: "Engineers" })).toContainText("102 – Ben");
  await inspect(page, "rotas");
});

test("a rota takes a number's calls and a group's overflow", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const at = `/v1/tenants/${tenant}`;
  await api.put(`${at}/rotas/night`, { display_name: "Night duty", members: ["102"] });
  await api.put(`${at}/ring-groups/sales`, { members: [{ to: "101" }] });
  await api.put(`${at}/numbers/600`, { to: { extension: "101" } });
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/ring-groups/sales` });
  await choose(page, "If nobody answers", "Ring the person on call");
  await choose(page, "On-call rota", "Night duty");
  await page.getByRole("button", { name: "Save", exact: true }).click();
  await expect.poll(() => api.get(`${at}/ring-groups/sales`)).toMatchObject({ overflow: { rota: "night" } });

  await page.goto(`/t/${tenant}/numbers/600`);
  await choose(page, "Destination", "On-call rota Night duty");
  await page.getByRole("button", { name: "Save", exact: true }).click();
  await page.getByRole("button", { name: "Edit on-call rota Night duty" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("External numbers press 1").press("Space");
  await inspect(page, "rota-in-place");
  await dialog.getByRole("button", { name: "Save", exact: true }).click();
  await expect(dialog).toBeHidden();
  expect(await api.get(`${at}/rotas/night`)).toMatchObject({ confirm: false });

  const node = new URL(TANDEM_URL).hostname;
  await placeCall({ node, domain: `${tenant}.example.com`, number: "101", password: SIP_PASSWORD }, "600");
  await openPage(page, "Calls");
  await page.getByRole("row", { name: "Ann" }).getByRole("link").first().click();
  await expect(page.getByRole("region", { name: "Timeline" })).toContainText("Rang the rota “Night duty”");
});

test("the flow editor keeps and changes a step's rota", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const at = `/v1/tenants/${tenant}`;
  for (const name of ["day", "night"]) await api.put(`${at}/rotas/${name}`, { members: ["102"] });
  const hours = { schedule: { open: ["Mon-Fri 09:00-17:00"] }, then: { open: "duty", closed: "duty" } };
  await api.put(`${at}/flows/main`, { start: "hours", steps: { hours, duty: { dial: { rota: "day" } } } });
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/flows/main` });
  await page.getByRole("main").getByText("hours", { exact: true }).first().click();
  await page.getByLabel("Holiday", { exact: true }).fill("2030-12-25");
  await inspect(page, "flow-holiday");
  await page.getByRole("main").getByText("duty", { exact: true }).first().click();
  await choose(page, "On-call rota", "night");
  await page.getByRole("button", { name: "Review and save" }).click();
  await page.getByRole("button", { name: "Save call flow" }).click();
  const steps = { hours: { schedule: { holidays: ["2030-12-25"] } }, duty: { dial: { rota: "night" } } };
  await expect.poll(() => api.get(`${at}/flows/main`)).toMatchObject({ steps });

  await page.goto(`/t/${tenant}`);
  await page.getByRole("button", { name: "Search everything" }).click();
  await page.getByRole("dialog").getByRole("combobox").fill("night");
  await page.getByRole("option", { name: /night.*On-call rota|On-call rota.*night/ }).first().click();
  await expect(page).toHaveURL(/\/rotas\/night$/);
});
