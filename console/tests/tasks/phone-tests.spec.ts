// The results of the phone test, and the settings of the attended transfer and the recording announcement.

import { SIP_PASSWORD, type Schemas, expect, test } from "../fixtures.ts";
import { inspect } from "../support/shot.ts";
import { SipAgent } from "../support/sipAgent.ts";

test("a failed phone test is listed, and shown where its model is chosen", async ({ page, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const account = { number: "101", login: "101", domain: `${tenant}.example.com`, password: SIP_PASSWORD };
  const phone = await SipAgent.start(77, { ...account, userAgent: "Yealink SIP-T54W 96.86.0.70" });
  try {
    await phone.register();
    const call = await phone.call("*8378");
    // The keys pass and the echo fails. Hanging up skips the other checks.
    await phone.press(call, "159");
    await phone.press(call, "2");
    await phone.hangUp(call);
  } finally {
    phone.stop();
  }
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/registrations` });
  await page.getByRole("tab", { name: "Phone tests" }).click();
  const row = page.getByRole("row", { name: /Yealink T54W 96\.86\.0\.70.*Failed Echo: Check the phone's microphone/ });
  await expect(row).toBeVisible();
  await inspect(page, "tenant-list");

  await page.goto(`/t/${tenant}/phones`);
  await page.getByRole("button", { name: /^Add (desk )?phone$/ }).first().click();
  await page.getByPlaceholder("Choose a vendor").click();
  await page.getByRole("option", { name: "Yealink" }).click();
  const model = page.getByPlaceholder("Choose or type a model");
  const results = page.getByRole("group", { name: "Phone tests" });
  await model.fill("T54");
  await expect(results).toContainText("This model has not been tested. To test a phone, dial *8378");
  await page.getByRole("option", { name: "T54W" }).click();
  await expect(results).toContainText(/Failed.*96\.86\.0\.70.*microphone.*Not tested: Hold/);
  await inspect(page, "model");

  await logIn("operator", { path: "/registrations?tab=tests" });
  await expect(row.first()).toBeVisible();
  await inspect(page, "operator-list");
  expect(await (await page.request.get("/metrics")).text()).toMatch(/^tandem_phone_tests_failed [1-9]/m);
});

test("an administrator sets an attended transfer's code, and users see it", async ({ page, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const path = `/t/${tenant}/feature-codes`;
  await logIn("tenant_admin", { tenant, path });
  await page.getByRole("textbox", { name: "Attended transfer during a call" }).fill("*77");
  await page.getByRole("button", { name: "Save", exact: true }).click();
  await expect(page.getByText("Feature codes saved")).toBeVisible();
  await inspect(page, "codes");
  await logIn("user", { tenant, extension: "101", path });
  await expect(page.getByText("*77102#")).toBeVisible();
  await expect(page.getByText("*8378")).toBeVisible();
  await inspect(page, "help");
});

test("the recording announcement is switched on and off", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant({ recording: {} });
  const saved = async () => (await api.get<Schemas["Tenant"]>(`/v1/tenants/${tenant}`)).announce_recording ?? false;
  await logIn("operator");
  for (const isOn of [true, false]) {
    await page.goto(`/t/${tenant}/settings`);
    await page.getByRole("switch", { name: "Announce recording on outbound calls" }).setChecked(isOn);
    await page.getByRole("button", { name: "Save", exact: true }).click();
    await expect.poll(saved).toBe(isOn);
  }
  await inspect(page, "settings");
});
