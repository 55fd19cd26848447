import { randomInt } from "node:crypto";
import { once } from "node:events";
import type { Locator, Page } from "@playwright/test";
import { SIP_PASSWORD, type Schemas, TANDEM_URL, choose, expect, phoneText, test as base, unique } from "../fixtures";
import { pageFaults, settled } from "../support/inspect";
import { LOOPBACK, freePort, startSipp } from "./sipp";

const ADDRESS = { name: "Acme Ltd", street: "1 Park Row", street_2: "Floor 3", city: "Leeds", country: "GB" };
const ADDRESS_LINE = "Acme Ltd, 1 Park Row, Floor 3, Leeds, GB";

interface Office {
  tenant: string;
  /** The tenant's API path. */
  url: string;
  london: string;
  leeds: string;
}

const test = base.extend<{ office: Office }>({
  // A British tenant with two DIDs. Its dial rules list no emergency numbers, so the country's apply.
  office: async ({ api, makeTenant }, provide) => {
    const tenant = await makeTenant({ dial_rules: { country: "44", national: "0" } });
    const [url, digits] = [`/v1/tenants/${tenant}`, randomInt(1_000_000, 10_000_000)];
    const [london, leeds] = [`+44207${digits}`, `+44113${digits}`];
    for (const did of [london, leeds]) await api.put(`${url}/numbers/${did}`, { to: { extension: "102" } });
    await provide({ tenant, url, london, leeds });
  },
});

const region = (page: Page, name: string) => page.getByRole("region", { name, exact: true });
const save = (page: Page) => page.getByRole("button", { name: "Save", exact: true }).click();

const clearLocation = (page: Page) =>
  page.getByRole("combobox", { name: "Location" }).locator("..").locator("button").click();

test("an administrator follows the warning, and adds, changes and deletes a location", async ({
  page,
  api,
  logIn,
  office: { tenant, url, london, leeds },
}) => {
  const dialog = page.getByRole("dialog");
  const fill = (name: string, value: string) => dialog.getByRole("textbox", { name, exact: true }).fill(value);
  // Without a route for emergency calls, a warning would stay.
  const trunk = `/v1/trunks/${unique("carrier")}`;
  await api.put(trunk, { proxy: `sip:${LOOPBACK}:${await freePort()}`, prefixes: ["+44"] });
  await logIn("tenant_admin", { tenant });
  await expect(page.getByText("There is no location")).toBeVisible();
  await expect(page.getByText(/do not work|do not exist/)).toBeHidden();
  await page.getByRole("link", { name: "Set up emergency calls" }).click();
  await expect(region(page, "Emergency numbers")).toContainText("999112");

  await page.getByRole("button", { name: "Add location" }).click();
  await fill("Name", "leeds");
  await choose(dialog, "Callback number", phoneText(leeds));
  await fill("Legal name", ADDRESS.name);
  await fill("Street", ADDRESS.street);
  await fill("City", ADDRESS.city);
  await choose(dialog, "Country", "United Kingdom");
  await dialog.getByRole("button", { name: "Save" }).click();
  await expect(page.getByText("Extension 101 has no location")).toBeVisible();
  await page.getByRole("button", { name: "leeds" }).click();
  await fill("Floor, suite or building", ADDRESS.street_2);
  await dialog.getByRole("button", { name: "Save" }).click();
  await expect(page.getByRole("row", { name: "leeds" })).toContainText(ADDRESS_LINE);
  await expect(dialog).toBeHidden();

  await choose(page, "Main number", phoneText(london));
  await choose(page, "Default location", "leeds");
  await save(page);
  await expect(page.getByText("Emergency calls need attention")).toBeHidden();
  expect(await api.get(url)).toMatchObject({ main_number: london, default_location: "leeds" });

  await page.getByRole("button", { name: "Delete" }).click();
  await dialog.getByRole("button", { name: "Delete" }).click();
  await expect(dialog).toContainText("This is the default location");
  await dialog.getByRole("button", { name: "Cancel" }).click();
  await clearLocation(page);
  await save(page);
  await expect(page.getByText("Extension 101 has no location")).toBeVisible();
  await page.getByRole("button", { name: "Delete" }).click();
  await dialog.getByRole("button", { name: "Delete" }).click();
  await expect(page.getByText("No locations yet")).toBeVisible();
  await api.delete(trunk);
});

test("a changed street is saved only after its parts are confirmed", async ({ page, api, logIn, office }) => {
  const { tenant, url, leeds } = office;
  const dialog = page.getByRole("dialog");
  const field = (name: string) => dialog.getByRole("textbox", { name, exact: true });
  const open = () => page.getByRole("button", { name: "leeds" }).click();
  const savedParts = async () => {
    await dialog.getByRole("button", { name: "Save" }).click();
    await expect(dialog).toBeHidden();
    return (await api.get<Schemas["Location"]>(`${url}/locations/leeds`)).street_parts;
  };
  await api.put(`${url}/locations/leeds`, { callback: leeds, address: ADDRESS });
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/emergency` });
  await open();
  await expect(field("House number")).toBeHidden();
  await dialog.getByRole("button", { name: "Street in parts" }).click();
  await field("House number").fill("1");
  await field("Street name").fill("Park Row");
  expect(await savedParts()).toMatchObject({ house_number: "1", road: "Park Row" });

  await open();
  await field("Postcode").fill("LS1 5AB");
  expect(await savedParts()).toMatchObject({ house_number: "1", road: "Park Row" });

  await open();
  await field("Street").fill("2 Park Row");
  await dialog.getByRole("button", { name: "Save" }).click();
  await expect(dialog).toContainText("The street has changed");
  await field("House number").fill("2");
  await dialog.getByRole("checkbox", { name: "These parts match" }).check();
  expect(await savedParts()).toMatchObject({ house_number: "2", road: "Park Row" });

  await open();
  await dialog.getByRole("button", { name: "Street in parts" }).click();
  await dialog.getByRole("button", { name: "Remove the parts" }).click();
  expect(await savedParts()).toBeUndefined();
});

test("the form shows how a street is split, and copies the parts", async ({ page, api, logIn, office }) => {
  const { tenant, url, leeds } = office;
  const dialog = page.getByRole("dialog");
  const field = (name: string): Locator => dialog.getByRole("textbox", { name, exact: true });
  const guess = dialog.getByRole("group", { name: "An emergency call sends the street as" });
  const stored = (): Promise<Schemas["Location"]> => api.get(`${url}/locations/leeds`);
  const submit = (): Promise<void> => dialog.getByRole("button", { name: "Save" }).click();
  await api.put(`${url}/locations/leeds`, { callback: leeds, address: ADDRESS });
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/emergency` });
  await page.getByRole("button", { name: "leeds" }).click();
  await field("Street").fill("Rose Cottage");
  await expect(guess).toContainText("No house number was found");

  await page.route(/street-parts\?street=9/, (route) => route.fulfill({ status: 500 }));
  await field("Street").fill("9 Park Row");
  await expect(dialog).toContainText("You can still save");
  await submit();
  await expect(dialog).toBeHidden();
  expect((await stored()).address?.street).toBe("9 Park Row");

  await page.getByRole("button", { name: "leeds" }).click();
  await field("Street").fill("Unit 5, 20a Mill Lane");
  await expect(guess).toContainText("House number20Number suffixaStreet nameMill LaneRest of the lineUnit 5");
  await guess.getByRole("button", { name: "Correct these parts" }).click();
  await expect(guess).toBeHidden();
  await expect(field("House number")).toHaveValue("20");
  await field("Street").fill("Unit 5, 22a Mill Lane");
  await submit();
  await expect(dialog).toContainText("The street has changed");
  await field("House number").fill("22");
  await dialog.getByRole("checkbox", { name: "These parts match" }).check();
  await submit();
  await expect(dialog).toBeHidden();
  const parts = { house_number: "22", house_suffix: "a", road: "Mill Lane", unit: "Unit 5" };
  expect((await stored()).street_parts).toMatchObject(parts);
});

test("an extension and a desk phone get and lose a location, and the route tester shows it", async ({
  page,
  api,
  logIn,
  office: { tenant, url, london, leeds },
}) => {
  const mac = `001565${tenant.slice(-6)}`;
  await api.put(`${url}/locations/leeds`, { callback: leeds, address: ADDRESS });
  await api.put(`${url}/devices/${mac}`, { vendor: "yealink", model: "t54w", extension: "101" });
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/extensions/101` });
  const section = region(page, "Emergency calls");
  await expect(section).toContainText(`${phoneText(london)}AddressNo address`);
  await choose(page, "Location", "leeds");
  await save(page);
  await expect(section).toContainText(`${phoneText(leeds)}Address${ADDRESS_LINE}`);

  await page.goto(`/t/${tenant}/route-tester?from=101&to=999`);
  await expect(page.getByRole("main")).toContainText(`Caller ID${phoneText(leeds)}Emergency locationleeds`);
  await expect(page.getByRole("main")).toContainText(ADDRESS_LINE);
  await page.goBack();
  await clearLocation(page);
  await save(page);
  await expect(section).toContainText("No address");

  const stored = async () => (await api.get<Schemas["Device"]>(`${url}/devices/${mac}`)).location;
  await page.goto(`/t/${tenant}/phones/${mac}`);
  await choose(page, "Location", "leeds");
  await save(page);
  await expect.poll(stored).toBe("leeds");
  await expect(page.getByText("Unsaved changes")).toBeHidden();
  await clearLocation(page);
  await save(page);
  await expect.poll(stored).toBeUndefined();
});

test("an operator's forms keep a tenant's defaults, and switch a trunk's emergency settings", async ({
  page,
  api,
  logIn,
  office: { tenant, url, leeds },
}) => {
  const defaults = { main_number: leeds, default_location: "leeds" };
  await api.put(`${url}/locations/leeds`, { callback: leeds, address: ADDRESS });
  await api.put(`${url}/emergency`, defaults);
  await logIn("operator", { path: `/t/${tenant}/settings` });
  await choose(page, "Time zone", "Europe/London");
  await save(page);
  await expect.poll(() => api.get(url)).toMatchObject({ timezone: "Europe/London", ...defaults });

  const name = unique("carrier");
  await api.put(`/v1/trunks/${name}`, { proxy: `sip:${LOOPBACK}` });
  for (const shown of ["Preferred, with the address as PIDF-LO", "Not preferred, without the address"]) {
    await page.goto(`/trunks/${name}/edit`);
    await page.getByRole("switch", { name: "Prefer this trunk" }).click();
    await page.getByRole("switch", { name: "Send the caller's address" }).click();
    await save(page);
    await expect(region(page, "Settings")).toContainText(shown);
  }
  await api.delete(`/v1/trunks/${name}`);
});

test("the alert of a failed emergency call leads to the call", async ({ page, api, logIn, office }) => {
  const { tenant, url, leeds } = office;
  const port = await freePort();
  await api.put(`${url}/locations/leeds`, { callback: leeds, address: ADDRESS });
  const pbx = { address: `${LOOPBACK}:${port}` };
  await api.put(`${url}/extensions/900`, { password: SIP_PASSWORD, pbx, location: "leeds" });
  // The cluster has no trunk, so the call fails.
  await once(await startSipp(port, ["-sn", "uac", "-m", "1", "-s", "999", new URL(TANDEM_URL).hostname]), "exit");
  await logIn("operator", { path: "/alerts" });
  const alert = page.getByRole("row", { name: tenant }).filter({ hasText: "Emergency call failed" });
  await expect(alert).toContainText("tandem runbook emergency-call");
  await expect(alert).toContainText(/Stays listed for \d+ min/);
  await alert.getByRole("link", { name: "Emergency call failed" }).click();
  await expect(page.getByRole("table", { name: "Emergency calls" })).toContainText(
    `900999${phoneText(leeds)}leeds${ADDRESS_LINE}Failed`,
  );
  await settled(page);
  expect(await pageFaults(page)).toEqual([]);
  await page.getByRole("link", { name: "Overview" }).click();
  await expect(page.getByText("1 emergency call failed")).toBeVisible();
});

test("an address is not registered until an operator confirms it, and again after a change", async ({
  page,
  api,
  logIn,
  office: { tenant, url, london, leeds },
}) => {
  const status = page.getByRole("group", { name: "Address registration" });
  const confirm = async () => {
    await status.getByRole("button", { name: "Mark as registered" }).click();
    const dialog = page.getByRole("dialog", { name: "Have you registered" });
    await expect(dialog).toContainText(ADDRESS_LINE);
    await dialog.getByRole("button", { name: "Mark as registered" }).click();
    await expect(status).toContainText("The carrier has this address");
  };
  await api.put(`${url}/locations/leeds`, { callback: leeds, address: ADDRESS });
  await api.put(`${url}/numbers/${london}`, { to: { extension: "102" }, emergency_address: ADDRESS });
  await logIn("operator", { path: `/t/${tenant}/emergency` });
  await expect(page.getByRole("row", { name: "leeds" })).toContainText("Not registered");
  await page.getByRole("button", { name: "leeds" }).click();
  await confirm();
  await page.goto(`/t/${tenant}/numbers`);
  await expect(page.getByRole("row", { name: phoneText(leeds) })).toContainText("1 Park Row, Leeds Registered");
  await page.getByRole("link", { name: phoneText(london) }).click();
  await confirm();

  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/numbers/${london}` });
  await page.getByRole("textbox", { name: "Street" }).fill("2 Park Row");
  await expect(status).toBeHidden();
  await save(page);
  await expect(status).toContainText("Not registered");
  await expect(status.getByRole("button")).toBeHidden();
});

test("an emergency call prefers the trunk that the confirmation names", async ({ page, api, logIn, office }) => {
  const { tenant, url, leeds } = office;
  const trunks = [unique("a-carrier"), unique("b-carrier")] as const;
  const explained = async () => JSON.stringify(await api.get(`${url}/explain?from=101&to=999`));
  const firstTrunk = async () => /[ab]-carrier-\w+/.exec(await explained())?.[0];
  const proxy = `sip:${LOOPBACK}:${await freePort()}`;
  for (const name of trunks) await api.put(`/v1/trunks/${name}`, { proxy, prefixes: ["+44"] });
  await api.put(`${url}/locations/leeds`, { callback: leeds, address: ADDRESS });
  await api.put(`${url}/emergency`, { default_location: "leeds" });
  expect(await firstTrunk()).toBe(trunks[0]);
  await logIn("operator", { path: `/t/${tenant}/numbers/${leeds}` });
  await page.getByRole("button", { name: "Mark as registered" }).click();
  const dialog = page.getByRole("dialog");
  await choose(dialog, "Trunk", trunks[1]);
  await dialog.getByRole("button", { name: "Mark as registered" }).click();
  await expect.poll(firstTrunk).toBe(trunks[1]);
  for (const name of trunks) await api.delete(`/v1/trunks/${name}`);
});
