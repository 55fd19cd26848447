import { choose, expect, type Schemas, test } from "../fixtures";

test("adds a stream token, and signs a voice agent's streams with it", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const path = `/v1/tenants/${tenant}/flows/desk`;
  await api.put(path, { start: "agent", steps: { agent: { stream: { url: "wss://bot.example/ws" } } } });
  const button = (name: string) => page.getByRole("button", { name, exact: true });
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/stream-tokens` });
  await button("Add stream token").click();
  await page.getByRole("textbox", { name: "Name" }).fill("support-bot");
  await button("Generate a secret").click();
  await button("Save").click();
  await expect(page.getByRole("cell", { name: "support-bot" })).toBeVisible();

  await page.goto(`/t/${tenant}/flows/desk`);
  await page
    .getByRole("group", { name: /^Step agent:/ })
    .getByText("agent", { exact: true })
    .click();
  await choose(page, "Stream token", "support-bot");
  await page.getByRole("textbox", { name: "Name of a new parameter" }).fill("language");
  await button("Add").click();
  await page.getByRole("textbox", { name: "language", exact: true }).fill("en");
  await choose(page, "Mode", "Listen while the call goes on");
  await expect(page.getByText("Next step for Bot hangs up")).toBeHidden();
  await button("Review and save").click();
  await expect(page.getByRole("dialog")).toContainText("language: en");
  await button("Save call flow").click();
  await expect(page.getByText("Saved", { exact: true })).toBeVisible();
  expect((await api.get<Schemas["Callflow"]>(path)).steps?.agent?.stream).toEqual({
    url: "wss://bot.example/ws",
    token: "support-bot",
    parameters: { language: "en" },
    listen_only: true,
  });
});
