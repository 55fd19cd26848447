// An English message of the server reaches a German customer in German, with its values.

import type { Page } from "@playwright/test";
import { expect, test as base } from "../fixtures.ts";
import { shot } from "../support/shot.ts";

const test = base.extend<{ tenant: string }>({
  tenant: async ({ page, makeTenant, logIn }, provide) => {
    const tenant = await makeTenant({ dial_rules: { country: "49", national: "0" } });
    await logIn("tenant_admin", { tenant, extension: "101" });
    await page.evaluate(() => localStorage.setItem("language", "de"));
    await provide(tenant);
  },
});

const ENGLISH = /\b(the|is|has|which|tenant)\b/i;
const save = (page: Page) => page.getByRole("button", { name: "Speichern", exact: true }).click();

test("a refusal keeps its value and its example", async ({ page, tenant }) => {
  await page.goto(`/t/${tenant}/extensions/102`);
  const field = page.getByPlaceholder(/permit/);
  await field.fill("sperre 0900");
  await save(page);
  await expect(field).toHaveAccessibleDescription(/"sperre 0900" ist ungültig\. Beispiel: deny \+449\./);
  await shot(page, "refusal");
});

test("a warning names its setting, on saving and in the overview", async ({ page, tenant }) => {
  await page.goto(`/t/${tenant}/extensions/102`);
  await page.getByRole("textbox", { name: /Taste 0/ }).fill("109");
  await save(page);
  const warning = page.getByText(/Nebenstelle 102: .+: Die Nummer 109 existiert nicht\./);
  await expect(warning).toBeVisible();
  await page.goto(`/t/${tenant}`);
  await expect(warning).toBeVisible();
  await shot(page, "warning");
});

test("an import's faults keep their lines", async ({ page, tenant }) => {
  await page.goto(`/t/${tenant}/extensions`);
  await page.getByRole("link", { name: "Personen importieren" }).click();
  const buffer = Buffer.from("Nebenstelle,Name,E-Mail\n301,Eva,eva@example.com\n301,Max,\n302,Udo,nirgends\n");
  await page.locator("input[type=file]").setInputFiles({ name: "team.csv", mimeType: "text/csv", buffer });
  await page.getByRole("button", { name: "Vorschau" }).click();
  await expect(page.getByText('Zeile 3: Nebenstelle "301": Dies steht schon in einer früheren Zeile.')).toBeVisible();
  await expect(page.getByText(/Zeile 4: .*"nirgends"/)).not.toContainText(ENGLISH);
  await shot(page, "import");
});

test("the route tester has no English", async ({ page, api, tenant }) => {
  const at = `/v1/tenants/${tenant}`;
  await api.put(`/v1/rate-decks/${tenant}`, { currency: "EUR", rates: [{ prefix: "+49", per_minute: "0.02" }] });
  await api.put(at, { ...(await api.get<object>(at)), currency: "EUR", account: { rate_deck: tenant } });
  await api.put(`${at}/reach/102`, { forward: { always: "voicemail" } });
  for (const to of ["102", "03012345678", "112", "55"]) {
    await page.goto(`/t/${tenant}/route-tester?from=101&to=${to}`);
    await expect(page.getByRole("heading", { name: /^Der Anruf/ })).toBeVisible();
    await expect.soft(page.getByRole("main")).not.toContainText(ENGLISH, { useInnerText: true, timeout: 1000 });
    await shot(page, `route-${to}`);
  }
});
