// Each field for a number to dial takes the national form.

import { type Schemas, expect, phoneText, test } from "../fixtures.ts";
import { inspect } from "../support/shot.ts";

const BRITISH = { dial_rules: { country: "44", national: "0" } };
const [NATIONAL, E164] = ["(020) 7946 0321", "+442079460321"];

test("a forward takes a national number, and a saved one stays", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant(BRITISH);
  const url = `/v1/tenants/${tenant}/reach/101`;
  await api.put(url, { speed_dials: { 1: "02079460999" } });
  await logIn("user", { tenant, extension: "101", path: `/t/${tenant}/call-handling` });
  const field = page.getByPlaceholder("Not forwarded").first();
  await field.pressSequentially(NATIONAL);
  await field.blur();
  await expect(field).toHaveValue(phoneText(E164));
  await inspect(page, "forward");
  await page.getByRole("button", { name: "Save", exact: true }).click();
  await expect.poll(() => api.get(url)).toMatchObject({ forward: { always: E164 }, speed_dials: { 1: "02079460999" } });
});

test("a flow's step and a dial-out list take a national number", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant(BRITISH);
  const at = `/v1/tenants/${tenant}`;
  await api.put(`${at}/flows/away`, { start: "onward", steps: { onward: { transfer: { to: "101" } } } });
  await api.put(`${at}/rooms/board`, {});
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/conferences/board` });
  await page.getByRole("combobox", { name: "Dial-out list" }).pressSequentially(`${NATIONAL}\n102\n`);
  await page.getByRole("button", { name: "Save", exact: true }).click();
  await expect.poll(async () => (await api.get<Schemas["Room"]>(`${at}/rooms/board`)).calls).toEqual([E164, "102"]);

  await page.goto(`/t/${tenant}/flows/away`);
  await page.locator(".react-flow__node", { hasText: "101" }).click();
  const field = page.getByRole("textbox", { name: "Destination" });
  await field.fill(NATIONAL);
  await field.blur();
  await expect(field).toHaveValue(phoneText(E164));
  await expect(field).not.toHaveAttribute("aria-invalid", "true");
  await inspect(page, "flow-step");
});
