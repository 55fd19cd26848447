import { type Schemas, TANDEM_URL, choose, expect, openPage, test, unique } from "../fixtures";

test("an operator invites a colleague, and creates and revokes an API token", async ({ page, api, logIn }) => {
  const [email, name] = [`${unique("noc")}@example.com`, unique("export")];
  const dialog = page.getByRole("dialog");
  await logIn("operator", { path: "/staff" });
  await page.getByRole("button", { name: "Invite user" }).click();
  await dialog.getByRole("textbox", { name: "E-mail address" }).fill(email);
  await dialog.getByRole("button", { name: "Send invitation" }).click();
  await expect(page.getByRole("textbox", { name: "Invitation link" })).toHaveValue(/#reset=/);
  expect(await api.get<Schemas["User"]>(`/v1/users/${email}`)).toMatchObject({ role: "operator" });
  await page.getByRole("button", { name: "Done" }).click();

  await openPage(page, "API tokens");
  await page.getByRole("button", { name: "Add token" }).click();
  await dialog.getByRole("textbox", { name: "Name" }).fill(name);
  await dialog.getByRole("button", { name: "Create token" }).click();
  const authorization = `Bearer ${await page.getByRole("textbox", { name: "Token", exact: true }).inputValue()}`;
  const status = async () => (await fetch(`${TANDEM_URL}/v1/trunks`, { headers: { authorization } })).status;
  expect(await status()).toBe(200);
  await page.getByRole("button", { name: "Done" }).click();
  await page.getByRole("searchbox", { name: "Search API tokens" }).fill(name);
  await page.getByRole("row", { name }).getByRole("button", { name: "Revoke" }).click();
  await dialog.getByRole("button", { name: "Revoke" }).click();
  await expect.poll(status).toBe(401);
});

test("an operator adds an emergency number for a country", async ({ page, api, logIn }) => {
  const dialog = page.getByRole("dialog");
  await logIn("operator", { path: "/public-numbers" });
  await page.getByRole("button", { name: "Add country" }).click();
  await dialog.getByRole("textbox", { name: "Country code" }).fill("423");
  await dialog.getByLabel("Emergency numbers").first().fill("1414");
  await page.keyboard.press("Enter");
  await dialog.getByRole("button", { name: "Save" }).click();
  await expect(page.getByRole("row", { name: "+423 1414" })).toBeVisible();
  expect(await api.get("/v1/country-numbers/423")).toMatchObject({ emergency: ["1414"] });
  await api.delete("/v1/country-numbers/423");
});

test("an operator sets, changes and deletes an exchange rate", async ({ page, api, logIn }) => {
  const dialog = page.getByRole("dialog");
  const stored = () => api.get<Schemas["ExchangeRate"]>("/v1/exchange-rates/ISK-THB");
  await logIn("operator", { path: "/exchange-rates" });
  await page.getByRole("button", { name: "Add exchange rate" }).click();
  await choose(dialog, "From currency", "ISK");
  await choose(dialog, "To currency", "THB");
  await dialog.getByRole("textbox", { name: "Rate" }).fill("0,25");
  await dialog.getByRole("button", { name: "Save" }).click();
  await expect(dialog.getByText("Enter an amount such as")).toBeVisible();
  await dialog.getByRole("textbox", { name: "Rate" }).fill("0.25");
  await dialog.getByRole("button", { name: "Save" }).click();

  await page.getByRole("button", { name: "ISK to THB" }).click();
  await dialog.getByRole("textbox", { name: "Rate" }).fill("0.26");
  await dialog.getByRole("button", { name: "Save" }).click();
  const row = page.getByRole("row", { name: "1 ISK = 0.26 THB" });
  await row.getByRole("button", { name: "Delete" }).click();
  expect(await stored()).toMatchObject({ rate: "0.26" });
  await dialog.getByRole("button", { name: "Delete" }).click();
  await expect(row).toBeHidden();
  await expect(stored()).rejects.toThrow("404");
});

test("an operator sets cluster time, but only if the browser's clock agrees", async ({ page, logIn }) => {
  const dialog = page.getByRole("dialog");
  const section = page.getByRole("region", { name: "Cluster time" });
  await logIn("operator", { path: "/cluster" });
  await expect(section.getByRole("row", { name: "n1" })).toContainText("In step");
  await section.getByRole("button", { name: "Set cluster time" }).click();
  await expect(dialog).toContainText("Neither can be undone");
  await page.clock.setSystemTime(Date.now() + 3_600_000);
  await dialog.getByRole("button", { name: "Set cluster time" }).click();
  await expect(dialog).toContainText("which is not the expected time");
  await page.clock.setSystemTime(Date.now());
  await dialog.getByRole("button", { name: "Set cluster time" }).click();
  await expect(page.getByText("Cluster time is set and confirmed")).toBeVisible();
});

test("an operator holds the state machine version, and raises it after a warning", async ({ page, api, logIn }) => {
  const dialog = page.getByRole("dialog");
  const section = page.getByRole("region", { name: "State machine version" });
  const stored = () => api.get<Schemas["ClusterVersionView"]>("/v1/cluster/version");
  await logIn("operator", { path: "/cluster" });
  await expect(section).toContainText(`Active version${(await stored()).active}`);
  await expect(section.getByRole("button", { name: "Raise" })).toBeDisabled();
  await section.getByRole("button", { name: "Hold" }).click();
  await expect(section).toContainText("Held by n1");
  await section.getByRole("button", { name: "Raise" }).click();
  await expect(dialog).toContainText("cannot be undone");
  expect(await stored()).toMatchObject({ held: true });
  await dialog.getByRole("button", { name: "Raise" }).click();
  await expect(section).toContainText("Not held");
  expect(await stored()).toMatchObject({ held: false });
});

test("an operator turns survival mode off and on", async ({ page, api, logIn }) => {
  const section = page.getByRole("region", { name: "Survival mode" });
  await api.post("/v1/cluster/survival", { enabled: true });
  await logIn("operator", { path: "/cluster" });
  await expect(section.getByRole("row", { name: "n1" })).toContainText("Standby");
  for (const name of ["Turn off", "Turn on"]) {
    await section.getByRole("button", { name }).click();
    await page.getByRole("dialog").getByRole("button", { name }).click();
    await expect(section.getByRole("button", { name })).toBeHidden();
    expect(await api.get("/v1/cluster/survival")).toMatchObject({ enabled: name === "Turn on" });
  }
});

test("the cluster page shows a node in survival mode, and warns before a release", async ({ page, api, logIn }) => {
  const section = page.getByRole("region", { name: "Survival mode" });
  const cluster = await api.get<Schemas["StatusView"]>("/v1/cluster");
  const members = cluster.nodes.map((node) => ({ ...node, survival: node.name === "n1" }));
  const allowances = [{ currency: "GBP", amount: "15.00", tenants: 3 }];
  const nodes: Schemas["NodeSurvivalView"][] = [
    { name: "n1", id: "01", state: "active", calls: 2, waiting_cdrs: 7, allowances },
    { name: "n9", id: "09", state: "removed", calls: 0, waiting_cdrs: 0, allowances },
  ];
  await page.route("**/v1/cluster", (route) => route.fulfill({ json: { ...cluster, nodes: members } }));
  await page.route("**/v1/cluster/survival{,/release}", (route) => route.fulfill({ json: { enabled: true, nodes } }));
  await logIn("operator", { path: "/cluster" });
  await expect(page.getByText("Survival mode connects calls at n1")).toBeVisible();
  await expect(page.getByRole("group", { name: "Node n1" })).toContainText("Survival mode");
  const cells = section.getByRole("row", { name: "n1" }).getByRole("cell");
  await expect(cells).toHaveText(["n1", "Active", "2", "7", "£15.00 (3 customers)", ""]);

  await section.getByRole("button", { name: "Release" }).click();
  await expect(page.getByRole("dialog")).toContainText("can be overspent");
  const released = page.waitForRequest("**/v1/cluster/survival/release");
  await page.getByRole("dialog").getByRole("button", { name: "Release" }).click();
  expect((await released).postDataJSON()).toEqual({ node: "09" });
});

test("the cluster page explains a skipped downtime, and clocks that differ", async ({ page, logIn }) => {
  const [now, later] = ["2030-01-01T12:00:00Z", "2030-01-05T12:00:00Z"];
  const section = page.getByRole("region", { name: "Cluster time" });
  const show = async (time: Partial<Schemas["ClusterTimeView"]>) => {
    const json = { cluster_time: now, unconfirmed_s: 0, nodes: [{ name: "n1", clock: time.clocks ?? now }], ...time };
    await page.route("**/v1/cluster/time", (route) => route.fulfill({ json }));
  };
  await show({ clocks: now, ahead_s: 0, unconfirmed_s: 7_200 });
  await logIn("operator", { path: "/cluster" });
  await expect(section).toContainText("skipped a downtime of 2 hours");
  await expect(section.getByRole("button", { name: "Confirm cluster time" })).toBeEnabled();
  await show({ clocks: later, ahead_s: -345_600 });
  await expect(section).toContainText("Cluster time is 4 days behind the nodes' clocks");
  await expect(section.getByRole("row", { name: "n1" })).toContainText("4 days ahead");
  await show({ clocks: null, ahead_s: null });
  await expect(section.getByRole("button", { name: "Set cluster time" })).toBeDisabled();
});
