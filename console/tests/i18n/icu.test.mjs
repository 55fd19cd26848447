// Compares the console's formatter with FormatJS, so that a text cannot use syntax which only FormatJS knows.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { IntlMessageFormat } from "intl-messageformat";
import { load } from "./modules.mjs";
import { SOURCES } from "./sources.mjs";

const { formatterFor, parse } = load("i18n/icu");
const catalogueOf = (language) => JSON.parse(readFileSync(`${SOURCES}i18n/catalogues/${language}.json`, "utf8"));

/** Types of FormatJS's syntax tree. */
const [ARGUMENT, NUMBER, SELECT, PLURAL, TAG] = [1, 2, 5, 6, 8];
const COUNTS = [0, 1, 2, 1.5, 1234, 1_000_000];
const ARGUMENTS = ["text", 0, 12345, undefined, null, { element: true }];

const flatten = (elements) =>
  elements.flatMap((element) => {
    const options = Object.values(element.options ?? {}).flatMap(({ value }) => value);
    return [element, ...flatten([...(element.children ?? []), ...options])];
  });

/** The values of one round. A name that is both an argument and a plural gets a number. */
function valuesFor(elements, round) {
  const samples = [
    [ARGUMENT, () => ARGUMENTS[round]],
    [SELECT, ({ options }) => Object.keys(options)[round] ?? "constructor"],
    [NUMBER, () => COUNTS[round]],
    [PLURAL, () => COUNTS[round]],
    [TAG, () => (children) => ({ children: children.filter(Boolean) })],
  ];
  const entries = samples.flatMap(([type, sample]) =>
    elements.filter((element) => element.type === type).map((element) => [element.value, sample(element)]),
  );
  return Object.fromEntries(entries);
}

function assertSame(text, language, format) {
  const reference = new IntlMessageFormat(text, language);
  for (const round of COUNTS.keys()) {
    const values = valuesFor(flatten(reference.getAst()), round);
    const expected = [reference.format(values)].flat().filter(Boolean);
    assert.deepEqual(format(parse(text), values).filter(Boolean), expected, text);
  }
}

for (const language of ["en", "de", "fr", "es"]) {
  test(`in ${language}, each text with a placeholder is formatted as FormatJS does`, () => {
    const texts = language === "en" ? Object.keys(catalogueOf("de")) : Object.values(catalogueOf(language));
    const format = formatterFor(language);
    for (const text of texts.filter((one) => /[{<]/.test(one))) assertSame(text, language, format);
  });
}

test("choices and tags nest, and # and < are literal elsewhere", () => {
  const text = "# < {n, plural, =0 {none} other {<b># of {all}</b> {side, select, in {#} other {out}}}}";
  assertSame(text, "de", formatterFor("de"));
});

test("syntax that the console's formatter lacks fails the comparison", () => {
  for (const text of ["{n, number, percent}", "{n, plural, offset:1 other {#}}", "'{'{n}'}'"]) {
    assert.throws(() => assertSame(text, "en", formatterFor("en")), text);
  }
});
