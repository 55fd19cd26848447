import { SIP_PASSWORD, expect, openPage, test, unique } from "../fixtures.ts";
import { pageFaults } from "../support/inspect.ts";
import { SipAgent } from "../support/sipAgent.ts";

test("an administrator undoes a forward, and learns what cannot be undone", async ({
  page,
  api,
  makeTenant,
  logIn,
}) => {
  const tenant = await makeTenant();
  const [url, dialog] = [`/v1/tenants/${tenant}/extensions/101`, page.getByRole("dialog")];
  const open = (name: string) => page.getByRole("row", { name }).getByRole("button").click();
  await api.put(url, { name: "Ann", password: `${SIP_PASSWORD}-2` });
  await api.put(url, { name: "Ann", forward: { always: "102" } });
  await api.put(url, { name: "Ann", forward: { always: "voicemail" } });
  const email = await logIn("tenant_admin", { tenant, path: `/t/${tenant}/extensions/101` });
  await page.getByRole("tab", { name: "History" }).click();
  await open("Your provider Call forwarding › All calls: None → 102");
  await dialog.getByRole("button", { name: "Undo" }).click();
  await expect(dialog).toContainText("Extension 101 (Ann): “Call forwarding › All calls” has changed again since.");
  await dialog.getByText("Close").click();

  await open("102 → Voicemail");
  await dialog.getByRole("button", { name: "Undo" }).click();
  await expect(page.getByRole("row", { name: email })).toContainText("Voicemail → 102");
  expect(await api.get(url)).toMatchObject({ forward: { always: "102" } });

  await openPage(page, "Change history");
  await expect(page.getByRole("row", { name: "Extension 102 (Ben)" })).toContainText("Created");
  expect(await pageFaults(page)).toEqual([]);
  await open("SIP password");
  await expect(dialog).toContainText("It has changed a secret");
  await expect(dialog.getByRole("button", { name: "Undo" })).toBeHidden();
});

test("an undo from one resource shows and takes back the whole action", async ({ page, api, makeTenant, logIn }) => {
  const [tenant, email] = [await makeTenant(), `${unique("cy")}@example.com`];
  await api.post(`/v1/tenants/${tenant}/people`, { name: "Cy", extension: "103", email });
  await logIn("operator", { path: `/t/${tenant}/users/${email}` });
  await page.getByRole("main").getByText("Change history").click();
  await page.getByRole("row", { name: "Created" }).getByRole("button", { name: "Undo" }).click();
  await expect(page.getByRole("dialog")).toContainText("Extension 103 (Cy)");
  await page.getByRole("dialog").getByRole("button", { name: "Undo" }).click();
  await expect(page.getByText("Action undone")).toBeVisible();
  await page.goto(`/changes?q=${email}`);
  await expect(page.getByRole("row", { name: "Extension 103 (Cy)" })).toHaveText([/Deleted/, /Created/]);
});

test("an operator undoes a change in the dialog of a small resource", async ({ page, api, logIn }) => {
  const name = unique("local");
  for (const monthly of ["1.00", "2.00"])
    await api.put(`/v1/products/${name}`, { currency: "USD", monthly, prefixes: ["+1557"] });
  await logIn("operator", { path: "/products" });
  await page.getByRole("button", { name }).click();
  await page.getByRole("dialog").getByText("Change history").click();
  await page
    .getByRole("row", { name: /Monthly \w+: 1/ })
    .getByRole("button", { name: "Undo" })
    .click();
  await page.getByRole("dialog", { name: "Undo this action?" }).getByRole("button", { name: "Undo" }).click();
  await expect(page.getByRole("textbox", { name: /^Monthly/ })).toHaveValue(/^1/);
});

test("support finds why a phone does not ring, and undoes the cause", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const url = `/v1/tenants/${tenant}`;
  const account = { number: "101", login: "101", domain: `${tenant}.example.com`, password: SIP_PASSWORD };
  const mistyped = await SipAgent.start(61, { ...account, password: "mistyped" });
  await expect(mistyped.register()).rejects.toThrow();
  await api.put(`${url}/queues/help`, { display_name: "Help line", agents: ["101"] });
  await api.put(`${url}/ring-groups/desk`, {
    display_name: "Front desk",
    members: [{ to: "101" }, { to: "102" }],
  });
  await api.put(`${url}/ring-groups/desk/members/101`, { logged_in: false });
  await api.put(`${url}/reach/101`, { do_not_disturb: true, forward: { always: "102" } });
  await logIn("support", { path: `/t/${tenant}/extensions/101` });
  await page.getByRole("tab", { name: "Diagnosis" }).click();
  const panel = page.getByRole("region", { name: "Why does the phone not ring?" });
  await expect(panel).toContainText(/No phone is.*password is wrong.*disturb is on.*to 102.*Front desk.*Help line/);
  expect(await pageFaults(page)).toEqual([]);

  await (await SipAgent.start(62, account)).register();
  await page.getByRole("button", { name: "Undo" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Undo" }).click();
  await expect(panel).not.toContainText("Does not ring");
});
