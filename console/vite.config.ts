import react from "@vitejs/plugin-react";
import phoneMetadata from "libphonenumber-js/min/metadata";
import { type Plugin, defineConfig } from "vite";
import manifest from "./package.json" with { type: "json" };
import german from "./src/i18n/catalogues/de.json" with { type: "json" };
import { numberTexts } from "./src/i18n/numbering.ts";
import { buildPhoneFormats } from "./src/kit/phoneFormats.ts";

/** The node to which `npm run dev` forwards API requests. */
const node = { target: process.env.TANDEM_URL ?? "http://127.0.0.1:8080", ws: true };

const texts = Object.keys(german).filter(Boolean);
const positions = new Map(texts.map((text, index) => [text, index]));

function buildCatalogue(json: string): string {
  const catalogue: Record<string, string> = JSON.parse(json);
  return JSON.stringify(texts.map((text) => catalogue[text] ?? ""));
}

const catalogues: Plugin = {
  name: "catalogues",
  enforce: "pre",
  transform: {
    filter: { id: { include: [/\/i18n\/catalogues\/\w+\.json/, /\/src\/.*\.tsx?$/], exclude: /\/node_modules\// } },
    handler: (code, id) => (id.includes(".json") ? buildCatalogue(code) : numberTexts(code, positions)),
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
