import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, test, unique } from "../fixtures.ts";

test("an operator adds a PostgreSQL feed and sees why it fails", async ({ page, api, logIn }) => {
  const name = unique("warehouse");
  const server = createServer((socket) => socket.on("error", () => socket.destroy()).write("This is no database."));
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  await logIn("operator", { path: "/settings?tab=feeds" });
  await page.getByRole("button", { name: "Add CDR feed" }).click();
  await page.getByRole("textbox", { name: "Name" }).fill(name);
  const url = page.getByRole("textbox", { name: "Webhook or PostgreSQL URL" });
  await url.fill(`postgres://tandem:secret@${address}/billing`);
  await page.getByRole("button", { name: "Save" }).click();
  await expect(page.getByText("Remove the password from the URL")).toBeVisible();
  await url.fill(`postgres://tandem@${address}/billing`);
  await page.getByRole("textbox", { name: "Password" }).fill("secret");
  await page.getByRole("button", { name: "Save" }).click();
  const row = page.getByRole("row", { name });
  await expect(row).toContainText("Table cdrs");
  await expect(row).toContainText("does not answer as PostgreSQL does", { timeout: 30_000 });
  await api.delete(`/v1/cdr-feeds/${name}`);
  server.close();
});
