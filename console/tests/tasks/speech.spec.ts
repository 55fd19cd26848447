// Speech services, a tenant's opt-in, greetings from text, and prompt sets.

import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { fileURLToPath } from "node:url";
import type { Page } from "@playwright/test";
import { type Schemas, choose, expect, test, unique } from "../fixtures";

const WAV = fileURLToPath(new URL("../../../crates/prompts/en/goodbye.wav", import.meta.url));

const click = (page: Page, name: string) => page.getByRole("button", { name, exact: true }).click();
const fill = (page: Page, name: string, text: string) => page.getByRole("textbox", { name, exact: true }).fill(text);

test("adds a speech service, opts in, and makes a greeting from text", async ({ page, api, makeTenant, logIn }) => {
  const wav = await readFile(WAV);
  const server = createServer((request, response) => {
    request.resume().on("end", () => response.end(request.url?.endsWith("/speech") ? wav : '{"text": "Hello."}'));
  }).unref();
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const [tenant, service] = [await makeTenant(), unique("speech")];

  await logIn("operator", { path: "/speech-services" });
  await click(page, "Add speech service");
  await fill(page, "Name", service);
  await fill(page, "Base URL", "https://api.openai.com/v1");
  await expect(page.getByLabel("Transcription model")).toHaveValue("gpt-transcribe");
  await expect(page.getByLabel("Text-to-speech model")).toHaveValue("");
  await fill(page, "Base URL", `http://127.0.0.1:${(server.address() as AddressInfo).port}/v1`);
  await click(page, "Save");
  await page.getByRole("row", { name: service }).getByRole("button", { name: "Test" }).click();
  await expect(page.getByText("transcribed as “Hello.”")).toBeVisible();
  await page.getByRole("row", { name: service }).getByRole("button", { name: "Edit" }).click();
  await fill(page, "Text-to-speech model", "piper");
  await click(page, "Save");
  await expect(page.getByRole("row", { name: service })).toContainText("piper");

  await page.goto(`/t/${tenant}/speech`);
  await choose(page, "Language", "Spanish");
  await choose(page, "Speech service", service);
  await page.getByRole("switch", { name: "Transcribe voicemail" }).check();
  await click(page, "Save");
  await expect(page.getByText("Speech settings saved")).toBeVisible();
  expect(await api.get<Schemas["TenantSpeechView"]>(`/v1/tenants/${tenant}/speech`)).toMatchObject({
    language: "es",
    speech: { service, voicemail: true, recordings: false },
  });

  await page.goto(`/t/${tenant}/greetings`);
  await click(page, "Add greeting");
  await page.getByText("Text to speech").click();
  await fill(page, "Text", "Gracias por llamar.");
  await click(page, "Listen");
  await expect(page.getByLabel("Preview")).toBeVisible();
  await fill(page, "Name", "thanks");
  await click(page, "Save greeting");
  await expect(page.getByRole("row", { name: "thanks" })).toContainText("Gracias por llamar.");
  server.close();
});

test("uploads a prompt for a new language, and sees which are missing", async ({ page, logIn }) => {
  await logIn("operator", { path: "/languages" });
  await click(page, "Add language");
  await choose(page.getByRole("dialog"), "Language", "Welsh");
  await click(page, "Continue");
  const row = page.getByRole("row", { name: "invalid-choice" });
  await expect(row).toContainText("Missing");
  const chooser = page.waitForEvent("filechooser");
  await row.getByRole("button", { name: "Upload" }).click();
  await (await chooser).setFiles(WAV);
  await expect(row).toContainText("Uploaded");
  await click(page, "Delete uploads");
  await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
  await expect(row).toContainText("Missing");
});
