// Checks that each link derives from the rights of its target.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { load } from "./modules.mjs";
import { PAGES } from "./pages.mjs";
import { SOURCES, sourceFiles } from "./sources.mjs";

/** The guarded links themselves, the logo's link to the start page, and the public API reference. */
const UNGUARDED = ["kit/links.tsx", "reference/Reference.tsx", "shell/Brand.tsx"];

test("only kit/links.tsx uses the router's Link", () => {
  const usesLink = (path) => /import \{[^}]*\bLink\b[^}]*\} from "wouter"/.test(readFileSync(SOURCES + path, "utf8"));
  assert.deepEqual(sourceFiles().filter(usesLink).sort(), UNGUARDED);
});

const { canOpen } = load("shell/linkRights", {
  "shell/registry": {
    PAGES: PAGES.toSorted((a, b) => a.path.split(":").length - b.path.split(":").length),
    isAllowed: ({ needs }, { may }) => !needs || may.includes(needs),
  },
});
const [READ, WRITE] = ["GET", "PUT"].map((method) => `${method} /v1/tenants/{tenant}/queues/{key}`);

test("a link needs the operation of its page, whatever its query", () => {
  assert.equal(canOpen({ may: [READ] }, "/t/acme/queues/sales?tab=x#y"), true);
  assert.equal(canOpen({ may: [] }, "/t/acme/queues/sales?tab=x#y"), false);
});

test("a page that creates is closed to a reader, to support and to a frozen tenant", () => {
  const opens = (session) => canOpen({ may: [READ, WRITE], ...session }, "/t/acme/queues/~new");
  assert.equal(opens({}), true);
  assert.deepEqual([{ may: [READ] }, { limitedTo: "support" }, { frozen: [WRITE] }].filter(opens), []);
});

test("the start page and an old address are open to all", () => {
  for (const href of ["/", "/tenant/calls"]) assert.equal(canOpen({ may: [] }, href), true);
});
