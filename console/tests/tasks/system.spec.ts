import { type Schemas, TANDEM_URL, choose, expect, test, unique } from "../fixtures";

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

  await page.getByRole("link", { name: "API tokens" }).click();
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
