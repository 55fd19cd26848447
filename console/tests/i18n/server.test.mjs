// Compares the wordings in src/i18n/server with the refusals in the server's sources.

import assert from "node:assert/strict";
import { readFileSync, readdirSync } from "node:fs";
import { test } from "node:test";
import ts from "typescript";
import { SOURCES, literalOf, parseSource, sourceFiles } from "./sources.mjs";

const STATE = `${SOURCES}../../crates/state/src/`;
/** The sources that check a customer's own settings, by the start of their path within their group. */
const CUSTOMERS = `
  bounds calls/scheduled_call conferences/ crm/contact emergency/location emergency/numbers emergency/street hours/
  messaging/chat messaging/mailbox numbers/barring numbers/did queues/ ring_groups sms/opt_out sms/send
  tenants/account_codes tenants/blocklist tenants/calendar tenants/device tenants/extension tenants/forwarding
  tenants/leaver tenants/reach
`
  .trim()
  .split(/\s+/);
/** These reasons say all by themselves. */
const COMPLETE = ["Duplicate", "BadEmail", "Loop", "WeakPassword"];

function wordingsOf(path) {
  const found = [];
  const visit = (node) => {
    const [pattern, text] = ts.isArrayLiteralExpression(node) ? node.elements : [];
    if (!pattern || !ts.isRegularExpressionLiteral(pattern)) return ts.forEachChild(node, visit);
    found.push([new RegExp(pattern.text.slice(1, -1)), literalOf(text.arguments[0])]);
  };
  visit(parseSource(path));
  return found;
}

/** The sentences of a source's `reason!`, with 7 for each value. */
function refusalsOf(path) {
  const calls = readFileSync(STATE + path, "utf8").matchAll(/reason!\(\s*(\w+),\s*"((?:[^"\\]|\\.)*)"/gs);
  return [...calls]
    .filter(([, reason]) => !COMPLETE.includes(reason))
    .map(([, , text]) =>
      text
        .replace(/\\(\n\s*)?/g, "")
        .replace(/\{\w*:\?}/g, '"7"')
        .replace(/\{.*?}/g, "7"),
    );
}

test("each refusal of a customer's settings has a wording in src/i18n/server", () => {
  const wordings = ["refusals", "forms"].flatMap((name) => wordingsOf(`i18n/server/${name}.ts`));
  const paths = readdirSync(STATE, { recursive: true }).filter((path) => path.endsWith(".rs"));
  const isCustomers = (path) => CUSTOMERS.some((start) => path.startsWith(start, path.indexOf("/") + 1));
  const refusals = paths.filter(isCustomers).flatMap(refusalsOf);
  assert.ok(refusals.length > 80, `only ${refusals.length} refusals were found`);
  assert.deepEqual(
    refusals.filter((text) => !wordings.some(([pattern]) => pattern.test(text))),
    [],
  );
});

test("a wording names only groups that its pattern has", () => {
  for (const [pattern, text] of sourceFiles()
    .filter((path) => path.startsWith("i18n/server/"))
    .flatMap(wordingsOf)) {
    const groups = new RegExp(`${pattern.source}|`).exec("").length - 1;
    for (const [, group] of text.matchAll(/\$(\d)/g)) assert.ok(Number(group) <= groups, text);
  }
});
