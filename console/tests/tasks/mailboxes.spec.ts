import { fileURLToPath } from "node:url";
import { choose, expect, openPage, test } from "../fixtures";

const AUDIO = fileURLToPath(new URL("../../../crates/prompts/en/goodbye.wav", import.meta.url));

test("an administrator adds a shared mailbox with two addresses and a greeting", async ({
  page,
  api,
  makeTenant,
  logIn,
}) => {
  const tenant = await makeTenant();
  await logIn("tenant_admin", { tenant });
  await openPage(page, "Shared mailboxes");
  await page.getByRole("link", { name: "Add shared mailbox" }).click();
  await page.getByLabel("Mailbox number").fill("290");
  await choose(page, "Members", /101/);
  await page.keyboard.press("Escape");
  for (const address of ["ann@example.com", "ben@example.com"]) {
    await page.getByPlaceholder("Add an address").fill(address);
    await page.keyboard.press("Enter");
  }
  await page.getByPlaceholder("4 to 12 digits").fill("123456");
  await page.getByRole("switch", { name: "Allow access from outside" }).check();
  await page.getByRole("button", { name: "Create mailbox" }).click();
  await expect(page.getByText("too easy to guess")).toBeVisible();
  await page.getByPlaceholder("4 to 12 digits").fill("258046");
  await page.getByRole("button", { name: "Create mailbox" }).click();

  const greeting = page.getByRole("group", { name: "Standard greeting" });
  await greeting.getByRole("button", { name: "Upload or record" }).click();
  await page.getByText("Upload a file").click();
  await page.locator("input[type=file]").setInputFiles(AUDIO);
  await page.getByRole("button", { name: "Save greeting" }).click();
  await expect(greeting.getByRole("button", { name: "Play" })).toBeVisible();
  expect(await api.get(`/v1/tenants/${tenant}/mailboxes/290`)).toMatchObject({
    members: ["101"],
    emails: ["ann@example.com", "ben@example.com"],
    remote_access: true,
  });
});
