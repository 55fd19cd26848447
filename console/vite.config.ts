import { readFileSync, readdirSync } from "node:fs";
import { fileURLToPath } from "node:url";
import react from "@vitejs/plugin-react";
import phoneMetadata from "libphonenumber-js/min/metadata";
import { type Plugin, defineConfig } from "vite";
import manifest from "./package.json" with { type: "json" };
import german from "./src/i18n/catalogues/de.json" with { type: "json" };
import spanish from "./src/i18n/catalogues/es.json" with { type: "json" };
import french from "./src/i18n/catalogues/fr.json" with { type: "json" };
import { isSelfContained, numberTexts, textsIn } from "./src/i18n/numbering.ts";
import { buildPhoneFormats } from "./src/kit/phoneFormats.ts";

/** The node to which `npm run dev` forwards API requests. */
const node = { target: process.env.TANDEM_URL ?? "http://127.0.0.1:8080", ws: true };

const SOURCES = fileURLToPath(new URL("src/", import.meta.url));
const sharing = readdirSync(SOURCES, { recursive: true, encoding: "utf8" }).filter(
  (path) => /\.tsx?$/.test(path) && !isSelfContained(path),
);
const shared = new Set(sharing.flatMap((path) => textsIn(readFileSync(SOURCES + path, "utf8"))));
const texts = Object.keys(german).filter((text) => shared.has(text));
const positions = new Map(texts.map((text, index) => [text, index]));
const translationsOf = (text: string) =>
  [german, french, spanish].map((one: Record<string, string>) => one[text]).join("¦");
const prefixes = new Map(Object.keys(german).map((text) => [text, positions.get(text) ?? translationsOf(text)]));

function buildCatalogue(json: string): string {
  const catalogue: Record<string, string> = JSON.parse(json);
  return JSON.stringify(texts.map((text) => catalogue[text] ?? ""));
}

const catalogues: Plugin = {
  name: "catalogues",
  enforce: "pre",
  transform: {
    filter: { id: { include: [/\/i18n\/catalogues\/\w+\.json/, /\/src\/.*\.tsx?$/], exclude: /\/node_modules\// } },
    handler: (code, id) => (id.includes(".json") ? buildCatalogue(code) : numberTexts(code, prefixes)),
  },
};

export default defineConfig({
  plugins: [react(), catalogues],
  define: { PHONE_FORMATS: JSON.stringify(buildPhoneFormats(phoneMetadata)) },
  logLevel: process.argv.includes("build") ? "warn" : "info",
  server: {
    proxy: { "^/v1/(?!docs)": node, "^/sip$": node, "^/provision/": node },
  },
  // Bundling all dependencies at the start avoids a reload when a lazy page first imports one.
  optimizeDeps: { include: [...Object.keys(manifest.dependencies), "react-dom/client", "wouter/use-browser-location"] },
  // A service worker controls only the paths below its own, and a browser updates it by its unchanging name.
  worker: { rollupOptions: { output: { entryFileNames: "failover.js" } } },
  build: {
    target: "es2022",
    // The first browsers with light-dark(). For older ones the minifier rewrites it, and the colours are lost.
    cssTarget: ["chrome123", "firefox120", "safari17.5"],
    // pack.mjs moves the result into dist.
    outDir: "node_modules/.cache/console",
    manifest: true,
    modulePreload: { polyfill: false },
    // pack.mjs checks the compressed size in place of this limit.
    chunkSizeWarningLimit: Infinity,
    rollupOptions: {
      onwarn: (warning, warn) => warning.code !== "MODULE_LEVEL_DIRECTIVE" && warn(warning),
      output: {
        entryFileNames: "app.js",
        // The hash keeps an open page from loading a chunk of another version after an upgrade.
        chunkFileNames: "assets/[name]-[hash].js",
        assetFileNames: "assets/[name]-[hash][extname]",
      },
    },
  },
});
