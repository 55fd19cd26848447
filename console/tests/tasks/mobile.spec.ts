import type { Page } from "@playwright/test";
import type { Schemas } from "../../src/api/types.ts";
import { choose, expect, test } from "../fixtures.ts";

/** Headless Chromium has no push service. No test here makes a call, so nothing is sent to this subscription. */
function fakePushManager() {
  const json = { endpoint: "https://push.invalid/a?b=c", keys: { p256dh: "BPk", auth: "auth" } };
  const subscription = { toJSON: () => json, unsubscribe: async () => true } as unknown as PushSubscription;
  PushManager.prototype.subscribe = PushManager.prototype.getSubscription = async () => subscription;
  Object.defineProperty(Notification, "permission", { value: "granted" });
}

/** Hands a message to the service worker, as the browser's push service does. */
async function deliverPush(page: Page, message: object) {
  const devTools = await page.context().newCDPSession(page);
  const found = new Promise<string>((resolve) =>
    devTools.on("ServiceWorker.workerRegistrationUpdated", ({ registrations: [first] }) => {
      if (first) resolve(first.registrationId);
    }),
  );
  await devTools.send("ServiceWorker.enable");
  const [origin, data] = [new URL(page.url()).origin, JSON.stringify(message)];
  await devTools.send("ServiceWorker.deliverPushMessage", { origin, registrationId: await found, data });
}

/** Collects the titles of displayed notifications. Chromium can lose one that appears during `getNotifications()`. */
async function watchNotifications(page: Page) {
  const devTools = await page.context().newCDPSession(page);
  const titles: (string | undefined)[] = [];
  devTools.on("BackgroundService.backgroundServiceEventReceived", ({ backgroundServiceEvent: event }) => {
    if (event.eventName !== "Notification displayed") return;
    titles.push(event.eventMetadata.find(({ key }) => key === "Title")?.value);
  });
  await devTools.send("BackgroundService.setRecording", { service: "notifications", shouldRecord: true });
  await devTools.send("BackgroundService.startObserving", { service: "notifications" });
  return titles;
}

test("the provider switches Web Push on, and a user's phone sleeps and wakes", async ({
  page,
  context,
  api,
  makeTenant,
  logIn,
}) => {
  await api.delete("/v1/push-services/web").catch(() => undefined);
  await logIn("operator", { path: "/push-services" });
  await page.getByRole("button", { name: "Switch on Web Push" }).click();
  await expect(page.getByRole("row", { name: /Web Push/ })).toContainText("Active");

  const tenant = await makeTenant();
  const phones = async () => {
    const { items } = await api.get<{ items: Schemas["RegistrationView"][] }>(`/v1/tenants/${tenant}/registrations`);
    return items.map(({ state, push }) => `${state} ${push}`);
  };
  await context.grantPermissions(["notifications"]);
  await context.addInitScript(fakePushManager);
  await page.goto("about:blank");
  await logIn("user", { tenant, extension: "101" });
  await page.getByRole("button", { name: "Phone: Ready" }).click();
  await page.evaluate(() => navigator.serviceWorker.ready.then(() => undefined));
  await page.getByRole("switch", { name: "Notify me of calls" }).click();
  await expect.poll(phones).toEqual(["ok webpush"]);
  const titles = await watchNotifications(page);
  await deliverPush(page, { call: "1", caller: "102", caller_name: "Ben", extension: "101" });
  await expect.poll(() => titles).toEqual(["Call from Ben (102)"]);
  await page.goto("about:blank");
  await expect.poll(phones).toEqual(["asleep webpush"]);

  await page.goto("/");
  await page.getByRole("button", { name: "Phone: Ready" }).click();
  await expect.poll(phones).toEqual(["ok webpush"]);
  await page.getByRole("switch", { name: "Notify me of calls" }).click();
  await expect.poll(phones).toEqual(["ok undefined"]);
});

test("the console can be installed", async ({ page, request, logIn }) => {
  await logIn("operator");
  const manifest = await request.get((await page.locator("link[rel=manifest]").getAttribute("href")) ?? "");
  const { display, icons } = await manifest.json();
  expect(display).toBe("standalone");
  for (const { src, type } of icons) expect((await request.get(src)).headers()["content-type"]).toBe(type);
});

test("an administrator sets a mailbox and a Teams number", async ({ page, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/microsoft` });
  await page.getByRole("cell", { name: "Ann" }).click();
  await page.getByRole("textbox", { name: "Outlook mailbox" }).fill("ann@example.com");
  await page.getByRole("textbox", { name: "Teams number" }).fill("+44 20 7946 0101");
  await page.getByRole("button", { name: "Save" }).click();
  await expect(page.getByRole("row", { name: /Ann/ })).toContainText("ann@example.com");

  await page.getByRole("cell", { name: "Ben" }).click();
  await page.getByRole("textbox", { name: "Teams number" }).fill("+442079460101");
  await page.getByRole("button", { name: "Save" }).click();
  await expect(page.getByRole("dialog")).toContainText(/belongs to extension 101/i);
});

// The tenant has no mailbox, so Tandem never contacts Microsoft.
test("an administrator connects Outlook", async ({ page, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/microsoft` });
  await page.getByRole("button", { name: "Connect Outlook" }).click();
  await page.getByRole("textbox", { name: "Directory (tenant) ID" }).fill("acme.example");
  await page.getByRole("textbox", { name: "Application (client) ID" }).fill("app");
  await page.getByLabel("Client secret").fill("secret");
  await page.getByRole("button", { name: "Save" }).click();
  await expect(page.getByRole("button", { name: "Disconnect" })).toBeVisible();
});

// The name is invalid, because a stored trunk would ping Microsoft.
test("the form of a Teams trunk has only its own fields", async ({ page, logIn }) => {
  await logIn("operator", { path: "/trunks/new" });
  await page.getByRole("radio", { name: "Microsoft Teams" }).click();
  await expect(page.getByRole("textbox", { name: "SIP proxy" })).toBeHidden();
  await page.getByRole("textbox", { name: "Name", exact: true }).fill("teams");
  await choose(page, "Customer", "acme");
  await page.getByRole("textbox", { name: "SBC name" }).fill("no name");
  await page.getByRole("button", { name: "Add trunk" }).click();
  await expect(page.getByText(/such as sbc.example.com/)).toBeVisible();
});
