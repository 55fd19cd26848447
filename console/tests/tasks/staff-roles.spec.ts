import { choose, expect, makeUser, test, unique } from "../fixtures.ts";
import { makeSampleTenant } from "../support/sampleTenant.ts";
import { menuFaults } from "../support/walk.ts";

let sample: Awaited<ReturnType<typeof makeSampleTenant>>;
test.beforeAll(async () => {
  sample = await makeSampleTenant();
});

test("an operator invites a reseller's support, and creates a viewer's token", async ({ page, api, logIn }) => {
  const [email, dialog] = [`${unique("sam")}@example.com`, page.getByRole("dialog")];
  await logIn("operator", { path: "/staff" });
  await page.getByRole("button", { name: "Invite user" }).click();
  await dialog.getByRole("textbox", { name: "E-mail address" }).fill(email);
  await choose(dialog, "Role", /^Support/);
  await choose(dialog, "Reseller", sample.reseller);
  await dialog.getByRole("button", { name: "Send invitation" }).click();
  await page.getByRole("button", { name: "Done" }).click();
  expect(await api.get(`/v1/users/${email}`)).toMatchObject({ role: "support", tenant: sample.reseller });

  const name = unique("reports");
  await page.goto(`/tokens?q=${name}`);
  await page.getByRole("button", { name: "Add token" }).click();
  await dialog.getByRole("textbox", { name: "Name" }).fill(name);
  await choose(dialog, "Role", /^Viewer/);
  await dialog.getByRole("button", { name: "Create token" }).click();
  await page.getByRole("button", { name: "Done" }).click();
  await expect(page.getByRole("row", { name })).toContainText("Viewer");
});

test("support saves each of its forms, but no external forward", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const save = page.getByRole("button", { name: "Save", exact: true });
  await api.put(`/v1/tenants/${tenant}/queues/help`, { agents: ["101"] });
  await api.put(`/v1/tenants/${tenant}/ring-groups/desk`, { members: [{ to: "101" }] });
  await api.put(`/v1/tenants/${tenant}/numbers/600`, { to: { queue: "help" } });
  await logIn("support");
  const forms = {
    "queues/help": "Name",
    "ring-groups/desk": "Name",
    "numbers/600": "Caller name prefix",
    "extensions/101": "Display name",
  };
  for (const [path, name] of Object.entries(forms)) {
    await page.goto(`/t/${tenant}/${path}`);
    await page.getByRole("textbox", { name, exact: true }).fill("Sales");
    await save.click();
    await expect(page.getByText(/ saved$/)).toBeVisible();
    await expect(page.getByRole("button", { name: "Delete" })).toBeHidden();
  }
  await expect(page.getByRole("textbox", { name: "E-mail address" })).toBeDisabled();

  await page.getByRole("tab", { name: "Call handling" }).click();
  await choose(page, "When busy", /Ben/);
  await save.click();
  await expect(page.getByText("Call handling saved")).toBeVisible();
  await page.getByRole("combobox", { name: "All calls" }).fill("+447700900123");
  await save.click();
  await expect(page.getByText("cannot change an external number")).toBeVisible();
});

for (const role of ["user", "tenant_admin"] as const) {
  test(`support views the console as a ${role}, and returns`, async ({ page, logIn }) => {
    test.slow();
    const { email } = await makeUser(role, { tenant: sample.tenant, extension: "101", user: { name: "Ann Lee" } });
    await logIn("support", { path: `/t/${sample.tenant}/users/${email}` });
    await page.getByRole("button", { name: "View as this user" }).click();
    await expect(page.getByText("You are viewing as Ann Lee.")).toBeVisible();
    await expect(page.getByRole("button", { name: /^Phone: / })).toBeHidden();
    const viewers = new Set<string | undefined>();
    page.on("request", (one) => one.url().includes("/v1/") && viewers.add(one.headers()["x-tandem-view-as"]));
    expect(await menuFaults(page, true)).toEqual([]);
    expect([...viewers]).toEqual([email]);
    await page.getByRole("button", { name: "Stop viewing" }).click();
    await expect(page.getByRole("button", { name: "View as this user" })).toBeVisible();
  });
}
