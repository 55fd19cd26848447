// Object stores: the form, the test button, and the status of a bucket that fails.

import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { type Schemas, choose, expect, test, unique } from "../fixtures";

test("adds an object store with backups, shows its error, and deletes it", async ({ page, api, logIn }) => {
  const server = createServer((_, response) => {
    response.writeHead(404).end("<Error><Code>NoSuchBucket</Code></Error>");
  }).unref();
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const name = unique("store");
  const fill = (label: string, text: string) => page.getByRole("textbox", { name: label, exact: true }).fill(text);

  await logIn("operator", { path: "/object-stores" });
  await page.getByRole("button", { name: "Add object store" }).click();
  await fill("Name", name);
  await fill("Endpoint", `http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  await fill("Bucket", "audio");
  await fill("Access key ID", "tandem");
  await page.getByLabel("Secret access key").fill("tandem-secret");
  await choose(page, "Recordings, voicemail and faxes", "Leave where they are");
  await page.getByRole("switch", { name: "Scheduled backups" }).check();
  await page.getByLabel("Passphrase").fill("too short");
  await page.getByRole("button", { name: "Save" }).click();
  await expect(page.getByText("12 to 512 characters")).toBeVisible();
  await page.getByLabel("Passphrase").fill("open sesame, please");
  await page.getByRole("button", { name: "Save" }).click();

  const card = page.getByRole("region", { name });
  await expect(card.getByText("The bucket does not exist.").first()).toBeVisible();
  await card.getByRole("button", { name: "Test" }).click();
  // The card can show the same text, but not as a status.
  await expect(page.getByRole("status").filter({ hasText: /^Cannot list the bucket: the bucket/ })).toBeVisible();
  await card.getByRole("button", { name: "Edit" }).click();
  await fill("Backups to keep", "3");
  await page.getByRole("button", { name: "Save" }).click();
  await expect(page.getByRole("dialog")).toBeHidden();
  expect(await api.get<Schemas["ObjectStore"]>(`/v1/object-stores/${name}`)).toMatchObject({
    files: "keep",
    backup_interval: "1d",
    backup_keep: 3,
  });

  await card.getByRole("button", { name: "Delete" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
  await expect(card).toBeHidden();
});
