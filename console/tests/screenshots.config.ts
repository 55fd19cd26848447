// Regenerates the manual's screenshots from a running demo with sample data.

import { defineConfig } from "@playwright/test";
import tests from "./playwright.config.ts";

export default defineConfig(tests, { testDir: ".", testMatch: "screenshots.ts", use: { locale: "en-GB" } });
