// The screenshots in docs/pictures. A page with a fault is not saved.

import { fileURLToPath } from "node:url";
import type { Page } from "@playwright/test";
import { type Schemas, expect, test } from "./fixtures.ts";
import { api, openLink } from "./support/cluster.ts";
import { pageFaults, settled } from "./support/inspect.ts";

const OPERATOR = "olivia@provider.example";
const ADMINISTRATOR = "alice@acme.example";
const DISPATCHER = "joy@city-cabs.example";
const VISITOR = "you@demo.example";

interface Screenshot {
  name: string;
  user: string;
  path: string | (() => Promise<string>);
  isDark?: boolean;
  prepare?: (page: Page) => Promise<void>;
}

async function carrierCallPath(): Promise<string> {
  const { items } = await api.get<Schemas["List_CdrView"]>("/v1/cdrs?direction=outbound&limit=200");
  const failedOver = items.find(({ carriers }) => (carriers?.length ?? 0) > 1);
  return `/calls/${(failedOver ?? items[0])?.call}`;
}

async function answerCall(page: Page) {
  await page.getByRole("button", { name: "Answer" }).click();
  await page.getByText("Connected", { exact: true }).first().waitFor();
}

const SCREENSHOTS: Screenshot[] = [
  { name: "console", user: OPERATOR, path: "/" },
  { name: "customer", user: OPERATOR, path: "/t/acme" },
  { name: "call", user: OPERATOR, path: carrierCallPath },
  { name: "flow-editor", user: ADMINISTRATOR, path: "/t/acme/flows/main-menu" },
  { name: "wallboard", user: DISPATCHER, path: "/t/city-cabs-sample/wallboard", isDark: true },
  { name: "break-it", user: VISITOR, path: "/demo", prepare: answerCall },
];

for (const { name, user, path, isDark, prepare } of SCREENSHOTS) {
  test(name, async ({ page }) => {
    await page.emulateMedia({ colorScheme: isDark ? "dark" : "light" });
    await openLink(page, user, typeof path === "string" ? path : await path());
    await prepare?.(page);
    await settled(page);
    expect(await pageFaults(page)).toEqual([]);
    await page.screenshot({ path: fileURLToPath(new URL(`../../docs/pictures/${name}.png`, import.meta.url)) });
  });
}
