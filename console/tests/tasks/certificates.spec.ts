import { expect, test } from "../fixtures";

test("an administrator sees the domain, and why it gets no certificate", async ({ page, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/certificates` });
  const row = page.getByRole("row", { name: "Not requested" });
  await row.getByRole("button", { name: "Request certificate" }).click();
  await expect(page.getByText(/no node is configured to order certificates/i)).toBeVisible();
});

test("an operator sees a failed renewal, and renews the name", async ({ page, logIn }) => {
  const certificate = {
    name: "n1.example.net",
    tenant: null,
    nodes: ["n1"],
    state: "valid",
    key_type: "ecdsa",
    expires_at: "2031-03-01T00:00:00.000Z",
    next_order_at: "2031-02-01T00:00:00.000Z",
    last_error: "the CA refused: connection refused",
  };
  const json = { items: [certificate], next_cursor: null };
  await page.route(/\/v1\/certificates(\?|$)/, (route) => route.fulfill({ json }));
  await page.route("**/v1/certificates/n1.example.net/renew", (route) => route.fulfill({ json: certificate }));
  await logIn("operator", { path: "/certificates" });
  const row = page.getByRole("row", { name: "n1.example.net" });
  await expect(row).toContainText("connection refused");
  await expect(row.getByRole("button", { name: "Remove" })).toHaveCount(0);
  await row.getByRole("button", { name: "Renew now" }).click();
  await expect(page.getByText("Certificate requested")).toBeVisible();
});
