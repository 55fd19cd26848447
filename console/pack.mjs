// Moves Vite's output into dist, where the binary takes it from. Each file also gets a Brotli copy, so that nodes
// compress nothing. The build fails if a first page needs more script than the budget allows.

import { mkdirSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { brotliCompressSync } from "node:zlib";

const BUILD = "node_modules/.cache/console";
const DIST = "dist";
/** build.sh and crates/api/build.rs take this file's Brotli copy as proof of a complete build, so it is written last. */
const ENTRY = "app.js";
/** main.tsx imports this module when the catalogue has loaded. */
const START = "src/shell/start.tsx";
const BUDGET_BYTES = 300_000;

const isServed = (name) => !name.startsWith(".") && statSync(join(BUILD, name)).isFile();
const names = readdirSync(BUILD, { recursive: true }).filter(isServed);
const compressed = new Map(names.map((name) => [name, brotliCompressSync(readFileSync(join(BUILD, name)))]));
const manifest = JSON.parse(readFileSync(join(BUILD, ".vite/manifest.json"), "utf8"));

/** The compressed size of the chunks with these manifest keys, and of all that they import statically. */
function scriptBytes(keys) {
  const needed = new Set(keys);
  for (const key of needed) for (const imported of manifest[key].imports ?? []) needed.add(imported);
  return [...needed].reduce((sum, key) => sum + compressed.get(manifest[key].file).length, 0);
}

/**
 * A link can lead to any page, so each page counts as a first page, together with the largest catalogue. A part that a
 * page loads after it has appeared counts without the catalogue.
 */
function checkBudget() {
  const pages = Object.keys(manifest).filter((key) => manifest[key].isDynamicEntry && key.endsWith(".tsx"));
  const catalogues = Object.keys(manifest).filter((key) => key.startsWith("src/i18n/catalogues/"));
  const catalogueBytes = Math.max(...catalogues.map((key) => scriptBytes([key])));
  const isFirst = (page) => manifest[START].dynamicImports.includes(page);
  const bytesOf = (page) => scriptBytes(["index.html", START, page]) + (isFirst(page) ? catalogueBytes : 0);
  const sizes = pages.map((page) => ({ page, bytes: bytesOf(page) }));
  const [first, later] = [sizes.filter(({ page }) => isFirst(page)), sizes.filter(({ page }) => !isFirst(page))];
  checkLargest("first page", first);
  checkLargest("later part", later);
}

function checkLargest(kind, sizes) {
  const { page, bytes } = sizes.reduce((largest, size) => (size.bytes > largest.bytes ? size : largest));
  const summary = `the largest ${kind}, ${page}, needs ${bytes} of ${BUDGET_BYTES} bytes of compressed script`;
  if (bytes > BUDGET_BYTES) throw new Error(summary);
  console.log(`console: ${summary}`);
}

checkBudget();
rmSync(join(DIST, `${ENTRY}.br`), { force: true });
for (const stale of readdirSync(DIST).filter((name) => !name.startsWith("."))) {
  rmSync(join(DIST, stale), { recursive: true });
}
for (const name of [...names.filter((name) => name !== ENTRY), ENTRY]) {
  mkdirSync(dirname(join(DIST, name)), { recursive: true });
  writeFileSync(join(DIST, name), readFileSync(join(BUILD, name)));
  writeFileSync(join(DIST, `${name}.br`), compressed.get(name));
}
