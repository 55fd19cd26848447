import { readFile } from "node:fs/promises";
import type { Locator, Page } from "@playwright/test";
import { choose, expect, type Schemas, test } from "../fixtures";
import { EVERY_STEP } from "../support/everyStep";

type Flow = Schemas["Callflow"];

const button = (scope: Page | Locator, name: string) => scope.getByRole("button", { name, exact: true });
const card = (page: Page, name: string) => page.getByRole("group", { name: new RegExp(`^Step ${name}:`) });
const open = (page: Page, name: string) => card(page, name).getByText(name, { exact: true }).first().click();

function voicemailFlow(longest: string): Flow {
  return { name: "desk", start: "box", steps: { box: { voicemail: { of: "101", longest } } } };
}

async function uploadGreeting(page: Page, name: string) {
  const buffer = await readFile(new URL("../../../crates/prompts/en/welcome.wav", import.meta.url));
  await button(page, "Upload or record").click();
  const chooser = page.waitForEvent("filechooser");
  await page.getByText("Choose a file").click();
  await (await chooser).setFiles({ name, mimeType: "audio/wav", buffer });
  await button(page, "Save greeting").click();
  await expect(page.getByRole("dialog")).toBeHidden();
}

async function save(page: Page) {
  await button(page, "Save call flow").click();
  await expect(page.getByRole("dialog")).toBeHidden();
  await expect(page.getByText("Saved", { exact: true })).toBeVisible();
}

/** The connections that pass behind a card, as the browser draws them. */
function hiddenConnections(): string[] {
  const cards = [...document.querySelectorAll(".react-flow__node")].map((node) => node.getBoundingClientRect());
  const isCovered = ({ x, y }: DOMPoint) =>
    cards.some(({ left, right, top, bottom }) => x > left && x < right && y > top + 1 && y < bottom - 1);
  return [...document.querySelectorAll<SVGPathElement>(".react-flow__edge-path")].flatMap((path) => {
    const points = Array.from({ length: path.getTotalLength() / 20 }, (_, index) => path.getPointAtLength(index * 20));
    const isHidden = points.some((point) => isCovered(point.matrixTransform(path.getScreenCTM() ?? undefined)));
    return isHidden ? [path.closest("[aria-label]")?.ariaLabel ?? ""] : [];
  });
}

test("builds an IVR with hours, greeting, ring group and voicemail", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/flows` });
  await button(page, "Add call flow").click();
  await page.getByRole("textbox", { name: "Name" }).fill("front-desk");
  await page.getByRole("radio", { name: "Blank" }).click();
  await button(page, "Open editor").click();

  await button(page, "Business hours").click();
  await page.getByLabel("Closes at").fill("18:00");
  await choose(page, "Next step for Open", "New: IVR menu");
  await uploadGreeting(page, "our-menu.wav");
  await choose(page, "Next step for Press 1", "New: Ring group");
  await page.getByRole("textbox", { name: "Step name" }).fill("sales");
  await choose(page, "Extensions", "101");
  await choose(page, "Extensions", "102");

  const canvas = page.getByRole("application", { name: "Call flow canvas" });
  await button(page, "Voicemail").dragTo(canvas, { targetPosition: { x: 520, y: 420 } });
  await choose(page, "Mailbox", "101");
  await card(page, "hours").getByText("Closed").dragTo(card(page, "voicemail"), { steps: 5 });
  await expect(page.getByRole("img", { name: "Connection from hours to voicemail" })).toBeAttached();
  await open(page, "sales");
  await choose(page, "Next step for No answer", /^voicemail$/);

  await button(page, "Delete step").click();
  await expect(card(page, "sales")).toBeHidden();
  await button(page, "Undo").click();
  await expect(card(page, "sales")).toBeVisible();
  await page.reload();

  await button(page, "Simulate").click();
  await page.getByLabel("Time of the call").fill("2027-03-01T17:30");
  await page.getByLabel("Keys that the caller presses").fill("1");
  await choose(page, "When phones ring", "Nobody answers");
  await button(page, "Run simulation").click();
  await expect(page.getByRole("log", { name: "Simulated call" })).toContainText(
    /Open.*hears “our.menu”.*presses 1.*Rings 101, 102.*leave a message for 101/i,
  );
  await expect(card(page, "sales")).toHaveAccessibleName(/on the simulated path/);

  await button(page, "Review and save").click();
  await expect(page.getByRole("group", { name: "Added: sales" })).toContainText("101, 102");
  await save(page);
  expect(await api.get<Flow>(`/v1/tenants/${tenant}/flows/front-desk`)).toEqual({
    last_error: null,
    name: "front-desk",
    start: "hours",
    steps: {
      hours: { schedule: { open: ["Mon-Fri 09:00-18:00"], holidays: [] }, then: { open: "menu", closed: "voicemail" } },
      menu: { menu: { prompt: "our-menu", timeout: "5s", tries: 3 }, then: { "1": "sales" } },
      sales: { dial: { to: ["101", "102"], ring: "20s" }, then: { no_answer: "voicemail" } },
      voicemail: { voicemail: { of: "101", greeting: "leave-a-message", longest: "5m" } },
    },
  });
});

test("opens and saves a flow with every kind of step unchanged", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const url = `/v1/tenants/${tenant}/flows/all`;
  await api.put(`/v1/tenants/${tenant}/queues/support`, { name: "support" });
  await api.put(`/v1/tenants/${tenant}/rooms/board`, { name: "board" });
  await api.put(`/v1/tenants/${tenant}/night-modes/main`, {});
  await api.put(`/v1/tenants/${tenant}/holiday-lists/england`, { country: "GB" });
  const before = await api.put<Flow>(url, { name: "all", start: "hours", steps: EVERY_STEP });
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/flows/all` });

  await expect(page.getByRole("group", { name: "Problems" })).toHaveText("unused: No call reaches this step.");
  await expect(page.getByRole("img", { name: "Connection from read to menu" })).toBeAttached();
  expect(await page.evaluate(hiddenConnections)).toEqual([]);
  for (const name of Object.keys(EVERY_STEP)) {
    await card(page, name).press("Enter");
    await expect(page.getByRole("textbox", { name: "Step name" })).toHaveValue(name);
  }
  await button(page, "Review and save").click();
  await expect(page.getByText("Nothing differs from the saved call flow.")).toBeVisible();
  const sent = page.waitForRequest((request) => request.method() === "PUT");
  await save(page);
  expect((await sent).postDataJSON()).toEqual({ ...before, last_error: undefined });
  expect(await api.get<Flow>(url)).toEqual(before);
});

test("shows a refusal at its field, and another version in the review", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const url = `/v1/tenants/${tenant}/flows/desk`;
  await api.put(url, voicemailFlow("1m"));
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/flows/desk` });
  await open(page, "box");
  await choose(page, "Mailbox", "102");
  await api.delete(`/v1/tenants/${tenant}/extensions/102`);
  await api.put(url, voicemailFlow("2m"));

  await button(page, "Review and save").click();
  await expect(page.getByText("This call flow changed while you edited it")).toBeVisible();
  await expect(page.getByRole("group", { name: "Changed: box" })).toContainText("2 minutes → 1 minute");
  await button(page, "Save call flow").click();
  await page.getByRole("dialog").getByRole("button", { name: "The extension “102” does not exist." }).click();
  await expect(page.getByRole("combobox", { name: "Mailbox" })).toHaveAccessibleDescription(/does not exist/);
});

test("marks the field that names a deleted night mode", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  const base = `/v1/tenants/${tenant}`;
  for (const name of ["early", "late"]) await api.put(`${base}/night-modes/${name}`, {});
  await api.put(`${base}/flows/desk`, { start: "night", steps: { night: { night_mode: { name: "early" } } } });
  await logIn("tenant_admin", { tenant, path: `/t/${tenant}/flows/desk` });
  await open(page, "night");
  await choose(page, "Night mode", "late");
  await api.delete(`${base}/night-modes/late`);

  await button(page, "Review and save").click();
  await button(page, "Save call flow").click();
  await page.getByRole("dialog").getByRole("button", { name: "The night mode “late” does not exist." }).click();
  await expect(page.getByRole("combobox", { name: "Night mode" })).toHaveAccessibleDescription(/does not exist/);
});

test("shows a supervisor the flow without a way to change it", async ({ page, api, makeTenant, logIn }) => {
  const tenant = await makeTenant();
  await api.put(`/v1/tenants/${tenant}/flows/desk`, voicemailFlow("1m"));
  await api.put(`/v1/tenants/${tenant}/numbers/610`, { number: "610", to: { flow: "desk" } });
  await logIn("supervisor", { tenant, path: `/t/${tenant}/flows` });
  await page
    .getByRole("row", { name: /desk.*610/ })
    .getByRole("link", { name: "desk" })
    .click();
  await open(page, "box");
  await card(page, "box").press("Delete");
  await expect(page.getByRole("textbox", { name: "Mailbox" })).toHaveValue("101");
  await expect(page.getByRole("textbox", { name: "Mailbox" })).not.toBeEditable();
  await expect(button(page, "Review and save")).toBeHidden();
});
