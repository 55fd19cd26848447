import { createSocket } from "node:dgram";
import { type Schemas, expect, test, unique } from "../fixtures";

test("an operator adds, changes and deletes a HEP collector", async ({ page, api, logIn }) => {
  const collector = createSocket("udp4").unref();
  await new Promise<void>((bound) => collector.bind(0, "127.0.0.1", bound));
  const [name, address] = [unique("homer"), `127.0.0.1:${collector.address().port}`];
  const [dialog, row] = [page.getByRole("dialog"), page.getByRole("row", { name })];
  await logIn("operator", { path: "/hep-collectors" });
  await page.getByRole("button", { name: "Add collector" }).click();
  await dialog.getByRole("textbox", { name: "Name" }).fill(name);
  await dialog.getByRole("textbox", { name: "Address" }).fill(`udp://${address}`);
  await dialog.getByRole("button", { name: "Save" }).click();
  await expect(dialog.getByRole("textbox", { name: "Address" })).toHaveAccessibleDescription(/without a scheme/);
  await dialog.getByRole("textbox", { name: "Address" }).fill(address);
  await dialog.getByRole("button", { name: "Save" }).click();
  await expect(row).toContainText("All SIP; RTCP reports");

  await row.getByText(name).click();
  await dialog.getByRole("switch", { name: "Send secrets unmasked" }).check();
  await dialog.getByRole("combobox", { name: "Skipped methods" }).press("ArrowDown");
  await page.getByRole("option", { name: "OPTIONS" }).click();
  await dialog.getByRole("textbox", { name: "Address" }).click();
  await dialog.getByRole("button", { name: "Save" }).click();
  await expect(row).toContainText("Unmasked");
  const stored = await api.get<Schemas["HepCollector"]>(`/v1/hep-collectors/${name}`);
  expect(stored).toMatchObject({ address, transport: "udp", agent_id: 2001, skip_methods: ["OPTIONS"] });

  await row.getByRole("button", { name: "Delete" }).click();
  await dialog.getByRole("button", { name: "Delete" }).click();
  await expect(row).toHaveCount(0);
  collector.close();
});
