// Compares the catalogues with the sources. `npm run test:texts` runs it.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { IntlMessageFormat } from "intl-messageformat";
import ts from "typescript";
import { SOURCES, STAFF_ONLY, mustTranslate, parseSource, sourceFiles, textsOf } from "./sources.mjs";

const files = sourceFiles().map((path) => ({ path, ...textsOf(parseSource(path)) }));
const uses = files.flatMap((file) => file.translated);
const texts = new Set(uses.map(({ text }) => text).filter(Boolean));

const assertNone = (faults) => assert.ok(faults.length === 0, faults.join("\n"));

/** The types of FormatJS's syntax tree that name no value: literal text, and a plural's `#`. */
const UNNAMED = [0, 7];

function namesIn(elements) {
  return elements.flatMap(({ type, value, children = [], options = {} }) => [
    ...(UNNAMED.includes(type) ? [] : [value]),
    ...namesIn([...children, ...Object.values(options).flatMap((option) => option.value)]),
  ]);
}

/** The placeholders and tags of a text. */
function placeholders(text) {
  try {
    const names = namesIn(new IntlMessageFormat(text, "en").getAst());
    return [...new Set(names)].sort();
  } catch (error) {
    return [`syntax error ${error.message}`];
  }
}

test("the pages of customers and users have no literal text: use `t`, or `verbatim` for what is no text", () => {
  assertNone(files.filter(({ path }) => mustTranslate(path)).flatMap((file) => file.literal));
});

test("each text is a literal, and gets exactly the values that it names", () => {
  const isRight = ({ text, names }) => text && names && placeholders(text).join() === names.toSorted().join();
  assertNone(uses.filter((use) => !isRight(use)).map(({ at, text }) => `${at}: ${text}`));
});

test("the build numbers each text, so that its translation is found", async () => {
  const read = (path) => readFileSync(SOURCES + path, "utf8");
  const { outputText } = ts.transpileModule(read("i18n/numbering.ts"), { compilerOptions: { target: "es2022" } });
  const { numberTexts } = await import(`data:text/javascript,${encodeURIComponent(outputText)}`);
  const positions = new Map([...texts].map((text, index) => [text, index]));
  for (const { path, translated } of files.filter((file) => file.translated.length > 0)) {
    const numbered = textsOf(parseSource(path, numberTexts(read(path), positions))).translated;
    const expected = translated.map(({ at, text }) => `${at} ${positions.get(text)}¦${text}`);
    assert.deepEqual(numbered.map(({ at, text }) => `${at} ${text}`), expected);
  }
});

test("each path that is exempt from translation exists", () => {
  assertNone(STAFF_ONLY.filter((start) => !files.some(({ path }) => path.startsWith(start))));
});

for (const language of ["de", "fr", "es"]) {
  const catalogue = JSON.parse(readFileSync(`${SOURCES}i18n/catalogues/${language}.json`, "utf8"));
  // The entry with the empty key says who has translated.
  const keys = Object.keys(catalogue).filter(Boolean);

  test(`${language}.json has each text`, () => {
    assertNone([...texts].filter((text) => !catalogue[text]).map((text) => `${JSON.stringify(text)}: "",`));
  });

  test(`${language}.json has no unused text`, () => assertNone(keys.filter((key) => !texts.has(key))));

  test(`${language}.json keeps the placeholders and tags`, () => {
    assertNone(keys.filter((key) => placeholders(key).join() !== placeholders(catalogue[key]).join()));
  });
}

test("literal text is found in elements, properties and templates, but not in names of the API", () => {
  const page = `
    const title = \`Delete \${name}?\`;
    const columns = [{ header: "state", sort: "started_at" }];
    const page = <Box className="wide box" path="GET /v1/calls">Save <i aria-label="busy">{t("Cancel")}</i></Box>;`;
  const found = textsOf(parseSource("Page.tsx", page)).literal.map((line) => line.replace(/^\S+ /, ""));
  assert.deepEqual(found, ["`Delete ${name}?`", '"state"', "Save", '"busy"']);
});

test("placeholders are found within plurals and tags", () => {
  assert.deepEqual(placeholders("<b>{who}</b> {n, plural, one {# call} other {# of {all}}}"), ["all", "b", "n", "who"]);
  assert.match(placeholders("{who").join(), /syntax error/);
});
