import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { type Server, createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { choose, expect, test } from "../fixtures.ts";
import { pageFaults } from "../support/inspect.ts";

const LOOPBACK = `/v1/inner-networks/${encodeURIComponent("127.0.0.1/32")}`;

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return (server.address() as AddressInfo).port;
}

test("adds a webhook, tests it, skips a failing event and rotates the secret", async ({
  page,
  api,
  makeTenant,
  logIn,
}) => {
  let status = 200;
  const port = await listen(createServer((_, response) => response.writeHead(status).end()));
  const tenant = await makeTenant();
  await api.put(LOOPBACK, {});
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/webhooks` });
  const button = (name: string) => page.getByRole("button", { name, exact: true });
  const dialog = page.getByRole("dialog");
  await button("Add webhook").click();
  await dialog.getByRole("textbox", { name: "Name", exact: true }).fill("crm");
  await dialog.getByRole("textbox", { name: "URL" }).fill(`http://127.0.0.1:${port}/in`);
  await choose(page, "Events", "tenant.*");
  await dialog.getByRole("heading").click();
  await button("Save").click();
  await button("Send test event").click();
  await expect(page.getByRole("row", { name: /webhook\.test/ })).toContainText("Delivered");

  status = 500;
  await api.put(`/v1/tenants/${tenant}/rooms/board`, {});
  await expect(page.getByRole("alert").filter({ hasText: "The last delivery failed" })).toContainText("500");
  await button("Skip").click();
  await dialog.getByRole("button", { name: "Skip" }).click();
  const skipped = page.getByRole("row", { name: /Skipped/ });
  await expect(skipped).toBeVisible();
  status = 200;
  await skipped.getByRole("button", { name: "Replay" }).click();
  await expect(page.getByRole("row", { name: /, replay/ })).toContainText("Delivered");

  await button("Reveal").click();
  const secret = page.getByRole("textbox", { name: "Secret" });
  const old = await secret.inputValue();
  await button("Rotate").click();
  await dialog.getByRole("button", { name: "Rotate" }).click();
  await expect(page.getByText("The previous secret also signs until")).toBeVisible();
  await expect(secret).not.toHaveValue(old);
});

test("retries one skipped event and dismisses another", async ({ page, api, makeTenant, logIn }) => {
  const refused = new Set<string>();
  let isRepaired = false;
  const receiver = createServer((request, response) => {
    const id = String(request.headers["webhook-id"]);
    if (refused.size < 2) refused.add(id);
    response.writeHead(refused.has(id) && !isRepaired ? 422 : 200).end();
  });
  const url = `http://127.0.0.1:${await listen(receiver)}/in`;
  const tenant = await makeTenant();
  await api.put(LOOPBACK, {});
  await api.put(`/v1/tenants/${tenant}/webhooks/crm`, { url, events: ["tenant.*"] });
  for (const room of ["one", "two", "three"]) await api.put(`/v1/tenants/${tenant}/rooms/${room}`, {});
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/skipped-deliveries` });
  const rows = page.getByRole("row", { name: /Webhook crm.*422/ });
  await expect(rows).toHaveCount(2, { timeout: 30_000 });

  isRepaired = true;
  await rows.first().getByRole("button", { name: "Retry" }).click();
  await expect(page.getByRole("row", { name: /Webhook crm/ })).toHaveCount(1, { timeout: 15_000 });
  await rows.getByRole("button", { name: "Dismiss" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Dismiss" }).click();
  await expect(page.getByText("Nothing was skipped")).toBeVisible();
});

/** Starts `oidc-provider`, and returns its issuer and a function that stops it. */
async function startIdentityProvider(redirectUri: string) {
  const folder = mkdtempSync(join(tmpdir(), "tandem-oidc-"));
  const install = join(import.meta.dirname, "../../../tests/tools/npm-server.sh");
  execFileSync(install, ["oidc", join(folder, "server")]);
  const probe = createServer();
  const port = await listen(probe);
  await once(probe.close(), "close");
  const server = spawn("node", [join(folder, "server/server.mjs"), "127.0.0.1", String(port), redirectUri]);
  const issuer = `http://127.0.0.1:${port}`;
  await expect(() => fetch(`${issuer}/jwks`)).toPass();
  const stop = () => {
    server.kill();
    rmSync(folder, { recursive: true });
  };
  return { issuer, stop };
}

test("adds an identity provider, through which a new user logs in", async ({
  page,
  browser,
  api,
  makeTenant,
  logIn,
}) => {
  const tenant = await makeTenant();
  await api.put(LOOPBACK, {});
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/single-sign-on` });
  const field = (name: string) => page.getByRole("dialog").getByRole("textbox", { name, exact: true });
  await page.getByRole("button", { name: "Add identity provider" }).click();
  const { issuer, stop } = await startIdentityProvider(await field("Redirect URI").inputValue());
  try {
    await field("Issuer URL").fill(issuer);
    await field("Client ID").fill("RS256");
    await page.getByLabel("Client secret").fill("a secret: 100% + more");
    await page.getByLabel("E-mail domains").first().fill(`${tenant}.example`);
    await choose(page, "Role of new users", "Supervisor");
    await page.getByRole("button", { name: "Save" }).click();
    await page.getByRole("button", { name: "Test connection" }).click();
    await expect(page.getByText("The issuer responds")).toBeVisible();

    const visitor = await (await browser.newContext()).newPage();
    await visitor.goto(new URL("/account", page.url()).href);
    await visitor.getByRole("button", { name: "Use single sign-on" }).click();
    await visitor.getByRole("textbox", { name: "Organisation" }).fill(tenant);
    expect(await pageFaults(visitor)).toEqual([]);
    await visitor.getByRole("button", { name: "Continue", exact: true }).click();
    await visitor.getByRole("textbox", { name: "Account" }).fill(`1,sam@${tenant}.example,true`);
    await visitor.getByRole("button", { name: "Continue" }).click();
    await expect(visitor.getByRole("main")).toContainText(`sam@${tenant}.example`);
    await expect(page.getByRole("row", { name: `sam@${tenant}.example` })).toBeVisible();
  } finally {
    stop();
  }
});
