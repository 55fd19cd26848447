import { SIP_PASSWORD, type Schemas, choose, expect, test } from "../fixtures.ts";
import { shot } from "../support/shot.ts";

test("a range of extensions gets a setting, and loses it again", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const [url, dialog] = [`/v1/tenants/${tenant}/extensions`, page.getByRole("dialog")];
  await api.put(`${url}/201`, { name: "Cy", password: SIP_PASSWORD });
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/extensions` });
  const change = async (setting: string, value: string) => {
    await page.getByRole("button", { name: "Change several" }).click();
    await dialog.getByRole("textbox", { name: "Extensions" }).fill("100-199");
    await choose(dialog, "Setting", setting);
    await dialog.getByRole("textbox", { name: setting }).fill(value);
    await dialog.getByRole("button", { name: "Change 2 extensions" }).click();
  };
  const groups = async () =>
    (await api.get<{ items: Schemas["Extension"][] }>(url)).items.map(({ name, group }) => `${name}:${group ?? ""}`);
  await change("Pickup group", "sales");
  await expect.poll(groups).toEqual(["Ann:sales", "Ben:sales", "Cy:"]);
  await change("Pickup group", "");
  await expect.poll(groups).toEqual(["Ann:", "Ben:", "Cy:"]);
  await change("Outbound caller ID", "12x");
  await expect(dialog.getByRole("textbox", { name: "Outbound caller ID" })).toHaveAttribute("aria-invalid", "true");
  await shot(page, "bulk-change");
});
