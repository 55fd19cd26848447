// The console's browser tests. They need a running cluster: TANDEM_URL is a node, and TANDEM_TOKEN an operator's token.
// CONSOLE_URL may name a development server that serves the console in place of the node.

import { tmpdir } from "node:os";
import { join } from "node:path";
import { defineConfig } from "@playwright/test";
import { CONSOLE_URL, LAUNCH_OPTIONS } from "./support/environment.ts";

export default defineConfig({
  testDir: "tasks",
  outputDir: process.env.CONSOLE_TEST_OUTPUT ?? join(tmpdir(), `tandem-console-tests-${process.ppid}`),
  reporter: "list",
  workers: 1,
  forbidOnly: true,
  // The limits only end a test that hangs, so they allow for a loaded machine.
  timeout: 180_000,
  expect: { timeout: 30_000 },
  use: {
    baseURL: CONSOLE_URL,
    actionTimeout: 30_000,
    viewport: { width: 1440, height: 900 },
    locale: "en-US",
    timezoneId: "UTC",
    contextOptions: { reducedMotion: "reduce" },
    screenshot: "only-on-failure",
    launchOptions: LAUNCH_OPTIONS,
  },
});
