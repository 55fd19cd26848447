// Follows every link with every role. None may lead to "No access", to no page, or to a page that shows a refusal.

import type { Role } from "../../src/api/types.ts";
import { expect, test } from "../fixtures.ts";
import type { LoginOptions } from "../support/cluster.ts";
import { crawl } from "../support/crawl.ts";
import { makeSampleTenant } from "../support/sampleTenant.ts";

const ROLES = process.env.CONSOLE_ROLES?.split(",");
/** The demo's tenant has calls, recordings and invoices, and so the most links. */
const DEMO = "acme";
const MEMBER = { tenant: DEMO, extension: "101" };

/** Where each role logs in. The provider's staff start in a customer, whose sidebar leads to their own pages. */
const LOGINS: Record<Role, () => LoginOptions | Promise<LoginOptions>> = {
  operator: () => ({ path: `/t/${DEMO}` }),
  support: () => ({ path: `/t/${DEMO}` }),
  billing: () => ({ path: `/t/${DEMO}` }),
  viewer: () => ({ path: `/t/${DEMO}` }),
  compliance: () => ({}),
  reseller: async () => {
    const { tenant, reseller } = await makeSampleTenant();
    return { tenant: reseller, path: `/t/${tenant}` };
  },
  tenant_admin: () => MEMBER,
  supervisor: () => MEMBER,
  user: () => MEMBER,
};

for (const role of (Object.keys(LOGINS) as Role[]).filter((one) => ROLES?.includes(one) ?? true)) {
  test(`no link leads ${role} to a refusal`, async ({ page, logIn }) => {
    test.slow();
    const login = await LOGINS[role]();
    await logIn(role, login);
    const { visited, faults } = await crawl(page, [login.path ?? "/", "/account"]);
    expect(faults).toEqual([]);
    expect(visited, "pages that links lead to").toBeGreaterThan(5);
  });
}

test("the crawl finds a page that refuses the role", async ({ page, logIn }) => {
  await logIn("user", MEMBER);
  const { faults } = await crawl(page, ["/trunks"]);
  expect(faults).toEqual([expect.stringContaining("/trunks, linked from the start: No access")]);
});
