// Compares the groups of "Settings" and "More" with the routes. A page without a line would be missing there.

import assert from "node:assert/strict";
import { test } from "node:test";
import { load } from "./modules.mjs";
import { PAGES, routePath } from "./pages.mjs";

/** Only resellers have these, and their sidebar has all of their provider's pages. */
const RESELLER_ONLY = ["/brand", "/issuers", "/prices"];

test("each page of the menu has one line in shell/purposes, and each line has its page", () => {
  const groups = [...load("shell/purposes/tenant").TENANT_GROUPS, ...load("shell/purposes/provider").PROVIDER_GROUPS];
  const described = groups.flatMap(({ pages }) => Object.keys(pages).map(routePath));
  const inMenu = PAGES.filter(({ nav }) => nav).map(({ path }) => path);
  assert.deepEqual([...described, ...RESELLER_ONLY].sort(), inMenu.sort());
});
