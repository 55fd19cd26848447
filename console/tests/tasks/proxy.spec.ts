// The console behind a reverse proxy. The browser's connections to the nodes' own addresses end at `nodes`.

import type { Page } from "@playwright/test";
import { type Schemas, TANDEM_URL, test as base, expect, makeUser, openPage } from "../fixtures.ts";
import { SIP_PASSWORD, api, makeTenant } from "../support/cluster.ts";
import { LAUNCH_OPTIONS } from "../support/environment.ts";
import { ReverseProxy } from "../support/proxy.ts";
import { SipAgent } from "../support/sipAgent.ts";
import { Softphone } from "../support/softphone.ts";

const SUBNET = new URL(TANDEM_URL).hostname.replace(/\.\d+$/, "");
const HOST = `${SUBNET}.200`;
const ORIGIN = `http://${HOST}:8088`;
const RULES = [1, 2, 3].map((node) => `MAP ${SUBNET}.${node} ${HOST}:8089`).join(",");

const test = base.extend<{ servers: { proxy: ReverseProxy; nodes: ReverseProxy } }>({
  // eslint-disable-next-line no-empty-pattern -- Playwright reads the dependencies from this pattern.
  servers: async ({}, provide) => {
    const servers = { proxy: new ReverseProxy(HOST, 8088, "forward"), nodes: new ReverseProxy(HOST, 8089, "silent") };
    await provide(servers);
    await Promise.all([servers.proxy.close(), servers.nodes.close()]);
  },
});
test.use({ launchOptions: { ...LAUNCH_OPTIONS, args: [...LAUNCH_OPTIONS.args, `--host-resolver-rules=${RULES}`] } });

async function logInAtProxy(page: Page, user: string, path: string) {
  const { token } = await api.post<Schemas["NewTokenView"]>("/v1/tokens", { user, once: true });
  await page.goto(`${ORIGIN}${path}#link=${token}`);
}

async function openExtensions(page: Page, settings: Schemas["Tenant"] = {}) {
  const tenant = await makeTenant(settings);
  const { email } = await makeUser("tenant_admin", { tenant, extension: "101" });
  await logInAtProxy(page, email, `/t/${tenant}/extensions`);
  await expect(page.getByRole("row", { name: /Ben/ })).toBeVisible();
  await new Softphone(page).shows("Ready");
  return tenant;
}

test("a browser that cannot reach the nodes works on while the proxy loses its node", async ({ page, servers }) => {
  const { proxy, nodes } = servers;
  const tenant = await openExtensions(page);
  expect(nodes.requests).toEqual([]);

  proxy.switchTo("502");
  await page.getByRole("searchbox", { name: "Search extensions" }).fill("Ben");
  const searches = () => proxy.requests.filter((request) => /extensions\?.*Ben/.test(request));
  await expect.poll(() => searches().length).toBeGreaterThan(3);
  proxy.switchTo("forward");
  await expect(page.getByRole("row", { name: /Ann/ })).toHaveCount(0);
  await expect(page.getByRole("row", { name: /Ben/ })).toBeVisible();
  await expect(page.getByText(/does not respond|status 502/)).toHaveCount(0);
  const streams = ["GET /sip", `GET /v1/tenants/${tenant}/events`];
  await expect.poll(() => proxy.requests).toEqual(expect.arrayContaining(streams));
  await new Softphone(page).shows("Ready");
  expect(nodes.requests.filter((request) => / \/(v1|sip)/.test(request))).toEqual([]);

  await page.reload();
  await expect(page.getByRole("row", { name: /Ben/ })).toBeVisible();
  expect(new URL(page.url()).origin).toBe(ORIGIN);
});

test("a browser that can reach the nodes uses them while the proxy fails, and returns", async ({ page, servers }) => {
  const { proxy, nodes } = servers;
  nodes.switchTo("forward");
  const tenant = await openExtensions(page, { brand: { name: "Proxied", url: ORIGIN } });
  const events = `GET /v1/tenants/${tenant}/events`;
  expect(nodes.requests).toEqual([]);

  proxy.switchTo("502");
  await api.put(`/v1/tenants/${tenant}/extensions/103`, { name: "Cyrus", password: SIP_PASSWORD });
  await expect(page.getByRole("row", { name: /Cyrus/ })).toBeVisible();
  await expect.poll(() => nodes.requests).toEqual(expect.arrayContaining(["GET /sip", events]));
  await new Softphone(page).shows("Ready");

  proxy.switchTo("forward");
  await expect.poll(() => proxy.requests).toContain(events);
});

test("a call outlasts the loss of the phone's WebSocket at the proxy", async ({ page, servers: { proxy } }) => {
  const [tenant, phone] = [await openExtensions(page), new Softphone(page)];
  const account = { number: "102", login: "102", domain: `${tenant}.example.com`, password: SIP_PASSWORD };
  const ben = await SipAgent.start(77, account);
  try {
    await ben.register();
    await phone.dial("102");
    const call = await ben.answer();
    await phone.shows("Connected");
    proxy.switchTo("502");
    await expect.poll(() => proxy.requests.filter((request) => request === "GET /sip").length).toBeGreaterThan(1);
    proxy.switchTo("forward");
    await expect.poll(() => proxy.requests).toContain("GET /sip");
    await phone.shows("Connected");
    await phone.press("Hang up");
    await ben.receives("BYE", call.dialog.id);
  } finally {
    ben.stop();
  }
});

test("a line test's link has the proxy's address", async ({ page, servers }) => {
  await logInAtProxy(page, (await makeUser("operator")).email, "/");
  await openPage(page, "Line tests");
  await page.getByRole("button", { name: "New line test" }).first().click();
  await page.getByRole("textbox", { name: "Prospect" }).fill("Harbour Dental");
  await page.getByRole("button", { name: "Create link" }).click();
  const link = await page.getByRole("textbox", { name: "Link", exact: true }).inputValue();
  expect(link).toContain(`${ORIGIN}/line-test/`);
  await page.goto(link);
  await expect(page.getByText("Harbour Dental")).toBeVisible();
  expect(servers.nodes.requests).toEqual([]);
});
