// An office manager's first pages: the menu, the guided set-up, a number's route, and searches.

import type { Page } from "@playwright/test";
import { type CountryCode, getExampleNumber } from "libphonenumber-js";
import metadata from "libphonenumber-js/min/metadata";
import examples from "libphonenumber-js/mobile/examples";
import { buildPhoneFormats, groupPhone } from "../../src/kit/phoneFormats.ts";
import { SIP_PASSWORD, choose, expect, openPage, phoneText, test, unique } from "../fixtures.ts";

const uniqueDid = (): string => `+44207${String(Math.random()).slice(2, 9)}`;
const region = (page: Page, name: string) => page.getByRole("region", { name });

test("each country's numbers are grouped as libphonenumber groups them", () => {
  const formats = buildPhoneFormats(metadata);
  for (const country of Object.keys(examples) as CountryCode[]) {
    const example = getExampleNumber(country, examples);
    expect(groupPhone(example?.number ?? "", formats), country).toBe(example?.formatInternational());
  }
  expect(groupPhone("+442079460100", formats)).toBe("+44 20 7946 0100");
  for (const text of ["101", "*98", "+44", "+9991234567", "anonymous"]) expect(groupPhone(text, formats)).toBe(text);
});

test("the menu omits a paid feature until the plan has it", async ({ page, api, makeTenant, logIn }) => {
  const [deck, plan, currency] = [unique("retail"), unique("meet"), "SEK"];
  await api.put(`/v1/rate-decks/${deck}`, { currency });
  await api.put(`/v1/plans/${plan}`, { currency, monthly: "10", public: true, features: ["room"] });
  const conferences = page.getByRole("link", { name: "Conferences" });

  await logIn("tenant_admin", { tenant: await makeTenant({ currency, account: { rate_deck: deck } }) });
  await openPage(page, "Settings");
  await expect(page.getByText("Not in your plan: Conferences and Paging groups.")).toBeVisible();
  await expect(conferences).toBeHidden();
  const routing = page.getByRole("region", { name: "Route inbound calls" });
  await expect(routing).toContainText("Callers wait in line for the next available agent.");
  await page.getByRole("button", { name: "Search everything" }).click();
  await page.getByRole("combobox", { name: "Search everything" }).fill("meetme");
  await page.getByRole("option", { name: "Create a conference Not in your plan" }).click();
  await expect(page).toHaveURL(/\/shop$/);

  await logIn("tenant_admin", { tenant: await makeTenant({ currency, account: { rate_deck: deck, plans: [plan] } }) });
  await openPage(page, "Conferences");
  await expect(conferences).toHaveAttribute("aria-current", "page");
});

test("the guided set-up counts what is done, and routes the main number", async ({ page, api, makeTenant, logIn }) => {
  const [tenant, did] = [await makeTenant(), uniqueDid()];
  const at = `/v1/tenants/${tenant}`;
  await api.put(`${at}/extensions/103`, { name: "Zoë Müller", password: SIP_PASSWORD });
  await api.put(`${at}/numbers/${did}`, { to: { extension: "101" } });
  await logIn("tenant_admin", { tenant });
  await expect(region(page, "Set up your phone system")).toContainText("1 of 5 steps are done.");

  // The options arrive when the user is about to type, and must leave the field's text alone.
  let release = () => {};
  const focused = new Promise<void>((resolve) => (release = resolve));
  await page.route(`**${at}/extensions*`, (route) => focused.then(() => route.continue()));
  await page.goto(await page.getByRole("link", { name: "Guided set-up" }).evaluate((a: HTMLAnchorElement) => a.href));
  await page.getByRole("combobox", { name: "Destination" }).focus();
  release();
  await expect(page.getByRole("option", { name: "Zoë Müller" })).toBeVisible();
  await page.keyboard.insertText("zoe muller");
  await expect(page.getByRole("combobox", { name: "Destination" })).toHaveValue("zoe muller");
  await page.getByRole("option", { name: "Zoë Müller" }).click();
  await choose(page, "Main number", phoneText(did));
  await page.getByRole("button", { name: "Use as main number" }).click();
  await expect(page.getByText("2 of 5 steps are done.")).toBeVisible();
  expect(await api.get(`${at}/numbers/${did}`)).toMatchObject({ to: { extension: "103" } });

  await openPage(page, "Numbers");
  await page.getByRole("searchbox", { name: "Search numbers" }).fill(phoneText(did));
  await expect(page).toHaveURL(/q=/);
  await expect(page.getByRole("row", { name: phoneText(did) })).toContainText("103");
});

test("a number's page draws where its calls go, and why", async ({ page, api, makeTenant, logIn }) => {
  const [tenant, did] = [await makeTenant(), uniqueDid()];
  const steps = {
    hours: { schedule: { open: ["Mon-Fri 09:00-17:00"] }, then: { open: "desk", closed: "box" } },
    desk: { dial: { to: ["101"] }, then: { no_answer: "box", unreachable: "box" } },
    box: { voicemail: { of: "101" } },
  };
  await api.put(`/v1/tenants/${tenant}/flows/main`, { start: "hours", steps });
  await api.put(`/v1/tenants/${tenant}/numbers/${did}`, { to: { flow: "main" } });
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/numbers/${encodeURIComponent(did)}` });
  const [route, mailbox] = [region(page, "Where calls go"), "The caller can leave a message for Ann (101)."];

  // Ann has no phone, so a call reaches her mailbox at any time.
  await expect(route).toContainText(`At this moment, for a call from ${phoneText("+12025550100")}.`);
  await expect(route).toContainText(mailbox);
  await route.getByRole("textbox", { name: "Caller" }).fill("+44 7700 900123");
  await expect(route).toContainText(`for a call from ${phoneText("+447700900123")}.`);
  await expect(route).toContainText(mailbox);

  await route.getByLabel("At another time").fill("2027-01-04T10:00");
  await expect(route).toContainText(/The local time is 10:00\.Open.*Rings Ann \(101\)/);
  await expect(route).not.toContainText(mailbox);
  await route.getByRole("switch", { name: "Nobody answers" }).click({ force: true });
  await expect(route).toContainText(mailbox);

  await route.getByLabel("At another time").fill("2027-01-03T10:00");
  await expect(route).toContainText("Closed");
  await expect(route).not.toContainText("Rings");
});

test("the route tester takes an outside caller, and says who is skipped", async ({ page, api, makeTenant, logIn }) => {
  const [tenant, did] = [await makeTenant(), uniqueDid()];
  const steps = { desk: { dial: { to: ["101", "102"] } } };
  await api.put(`/v1/tenants/${tenant}/flows/main`, { start: "desk", steps });
  await api.put(`/v1/tenants/${tenant}/numbers/${did}`, { to: { flow: "main" } });
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/route-tester` });
  await choose(page, "Caller", "External number");
  await page.getByRole("textbox", { name: "Caller's number" }).fill("+44 7700 900123");
  await page.getByRole("textbox", { name: "Dialled number" }).fill(did);
  await page.getByRole("button", { name: "Test route" }).click();
  const members = page.getByRole("list", { name: "Who rings" }).getByRole("listitem");
  await expect(members).toContainText([/Skipped.*Ann.*no registered phone/, /Skipped.*Ben.*no registered phone/]);
});
