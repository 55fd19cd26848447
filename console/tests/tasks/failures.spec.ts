// A request that fails must not look like an empty result.

import type { Page } from "@playwright/test";
import { expect, test } from "../fixtures.ts";

/** Fails the requests for a tenant's list, and returns a function that lets them through again. */
async function breakList(page: Page, list: string): Promise<() => Promise<void>> {
  const pattern = new RegExp(`/v1/tenants/[^/]+/${list}(\\?|$)`);
  await page.route(pattern, (route) => route.fulfill({ status: 500, json: { detail: "the list is broken" } }));
  return () => page.unroute(pattern);
}

test("a picker says that its request failed, and loads when it opens again", async ({ page, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const repair = await breakList(page, "extensions");
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/route-tester` });
  const picker = page.getByRole("combobox", { name: "Calling extension" });
  await picker.click();
  await expect(page.getByText("The data could not be loaded")).toBeVisible();
  await expect(page.getByText(/No matches|There are none yet/).filter({ visible: true })).toHaveCount(0);

  await repair();
  await picker.press("Escape");
  await picker.click();
  await expect(page.getByRole("option", { name: "Ann" })).toBeVisible();
});

test("a page says that a column is incomplete, until its data loads", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  await api.put(`/v1/tenants/${tenant}/rooms/board`, {});
  await api.put(`/v1/tenants/${tenant}/numbers/800`, { to: { room: "board" } });
  const repair = await breakList(page, "numbers");
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/conferences` });
  const notice = page.getByRole("alert").filter({ hasText: "Some data could not be loaded" });
  await expect(notice).toContainText("The list is broken.");

  const retried = page.waitForRequest(/\/numbers\?/);
  await notice.getByRole("button", { name: "Try again" }).click();
  await retried;
  await repair();
  await expect(page.getByRole("row", { name: "board" })).toContainText("800");
  await expect(notice).toBeHidden();
});

test("a list that shows its own error gets no second notice", async ({ page, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  await breakList(page, "rooms");
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/conferences` });
  await expect(page.getByRole("alert")).toHaveText([/^The list is broken/]);
  await expect(page.getByText("No conferences yet")).toBeHidden();
});

for (const fault of ["slow", "cut"]) {
  test(`a list loads although its response's body is ${fault}`, async ({ page, makeTenant, logIn }) => {
    // Playwright cannot send the headers before the body.
    await page.addInitScript((fault) => {
      const [original, cut] = [fetch, new Set<string>()];
      window.fetch = async (url, init) => {
        const [response, list] = [await original(url, init), /\/extensions\?.*/.exec(String(url))?.[0]];
        if (!list || cut.has(list)) return response;
        const bytes = new Uint8Array(await response.arrayBuffer());
        const start = async (body: ReadableStreamDefaultController) => {
          if (fault === "cut") throw new TypeError(`${cut.add(list).size} responses are cut`);
          await new Promise((resolve) => setTimeout(resolve, 6_000));
          init?.signal?.throwIfAborted();
          body.enqueue(bytes);
          body.close();
        };
        return new Response(new ReadableStream({ start }), response);
      };
    }, fault);
    const tenant = await makeTenant();
    await logIn("tenant_admin", { tenant, path: `/t/${tenant}/extensions` });
    await expect(page.getByRole("row", { name: "Ann" })).toBeVisible();
  });
}
