// A STIR/SHAKEN profile, from its certificate files.

import { execFileSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { type Schemas, choose, expect, test, unique } from "../fixtures";

const PKI_SCRIPT = fileURLToPath(new URL("../../../tests/e2e/integrations/stir/pki.sh", import.meta.url));

test("adds a profile, is told of a wrong key, and renews the certificate", async ({ page, api, logIn }, info) => {
  const [folder, name, trunk] = [info.outputPath("pki"), unique("us"), unique("trunk")];
  mkdirSync(folder, { recursive: true });
  execFileSync(PKI_SCRIPT, [folder], { stdio: "pipe" });
  await api.put(`/v1/trunks/${trunk}`, { proxy: "sip:127.0.0.1:9" });
  const upload = async (label: RegExp, file: string) => {
    const chooser = page.waitForEvent("filechooser");
    await page.getByRole("button", { name: label }).click();
    await (await chooser).setFiles(`${folder}/${file}`);
  };
  const save = () => page.getByRole("button", { name: "Save", exact: true }).click();

  await logIn("operator", { path: "/stir-shaken" });
  await page.getByRole("button", { name: "Add profile" }).click();
  await page.getByRole("textbox", { name: "Name" }).fill(name);
  await choose(page, "Sign on these trunks", trunk);
  await page.getByRole("textbox", { name: "public URL" }).fill("https://voice.example.com");
  await upload(/^Certificate/, "expiring.pem");
  await upload(/^Private key/, "other.key");
  await save();
  await expect(page.getByText("does not belong to the certificate")).toBeVisible();
  await upload(/^Private key/, "expiring.key");
  await save();
  const row = page.getByRole("row", { name });
  await expect(row).toContainText("Expires soon");

  await row.getByText(name).click();
  await upload(/^Certificate/, "own.pem");
  await upload(/^Private key/, "own.key");
  await choose(page, "Verify on these trunks", trunk);
  await upload(/^Trusted roots/, "root.pem");
  await page.getByRole("switch", { name: "Reject calls that fail verification" }).check();
  await save();
  await expect(row).toContainText("Rejects failed calls");
  await expect(row).toContainText("Active");
  const saved = await api.get<Schemas["StirShaken"]>(`/v1/stir-shaken/${name}`);
  expect(saved).toMatchObject({ sign_trunks: [trunk], verify_trunks: [trunk], reject_failed: true });
  await api.delete(`/v1/stir-shaken/${name}`);
  await api.delete(`/v1/trunks/${trunk}`);
});
