import { expect } from "../fixtures.ts";
import { Softphone, test } from "../support/softphone.ts";

test("a user calls by keypad, redials, and makes an attended transfer", async ({ office }) => {
  const [ann, ben, cy] = await Promise.all([office.phoneOf("101"), office.phoneOf("102"), office.phoneOf("103")]);
  await ann.open();
  for (const key of ["1", "0", "2", "Call"]) await ann.press(key);
  await expect(ben.panel).toContainText("Ann");
  await ben.press("Hang up");
  await expect(ann.panel.getByRole("alert")).toContainText("Nobody answered");

  await ann.press("Redial");
  await ben.answer();
  await expect(ann.panel.getByRole("timer")).not.toHaveText("0:00");
  await ann.press("Mute");
  await ann.page.reload();
  await expect(ann.panel.getByRole("button", { name: "Unmute" })).toBeVisible();

  await ann.press("Transfer");
  await ann.panel.getByLabel("Transfer to").fill("103");
  await ann.press("Attended transfer");
  await cy.answer();
  await ann.shows("Connected");
  await ann.press("Complete transfer");
  await ann.shows("Ready");
  await expect(cy.panel).toContainText("Ben");
  await expect(ben.panel).toContainText("Cy");
  await ben.press("Hang up");
  await cy.shows("Ready");

  await ann.panel.getByText("History", { exact: true }).click();
  const history = ann.panel.getByRole("listitem");
  await expect(history).toHaveText([/102.*Outgoing/, /102.*Not connected/]);
  await history.first().getByRole("button", { name: "Call 102" }).click();
  await ben.shows("Incoming call");
});

test("the phone keeps the chosen devices, and explains each failure", async ({ office }) => {
  const [ann, ben] = await Promise.all([office.phoneOf("101"), office.phoneOf("102")]);
  await ann.dial("199");
  await expect(ann.panel.getByRole("alert")).toContainText("This number does not exist");

  await ann.press("Audio devices");
  await ann.panel.getByLabel("Microphone").selectOption({ index: 2 });
  await ann.panel.getByLabel("Speaker").selectOption({ index: 1 });
  const microphone = await ann.panel.getByLabel("Microphone").inputValue();
  await ann.press("Close phone");
  await ann.open();
  await ann.press("Audio devices");
  await expect(ann.panel.getByLabel("Microphone")).toHaveValue(microphone);

  await ben.page.evaluate(() => {
    const { mediaDevices } = navigator;
    const allowed = mediaDevices.getUserMedia;
    mediaDevices.getUserMedia = () => {
      mediaDevices.getUserMedia = allowed;
      return Promise.reject(new DOMException("Permission denied", "NotAllowedError"));
    };
    // With relay candidates only and no TURN server, ICE finds no candidate, as without a network interface.
    window.RTCPeerConnection = class extends RTCPeerConnection {
      constructor() {
        super({ iceTransportPolicy: "relay" });
      }
    };
  });
  await ann.dial("102");
  await ben.press("Answer");
  await expect(ben.panel.getByRole("alert")).toContainText("The microphone is blocked");
  await ben.press("Answer");
  await expect(ben.panel.getByRole("alert")).toContainText("no network interface");
  await ann.shows("Ready");
});

test("the phone registers although its nonce turns stale twice", async ({ office, logIn, page }) => {
  let [sockets, staleAnswers] = [0, 0];
  await page.routeWebSocket(/\/sip$/, (socket) => {
    // The phone would also register again if it could move to another node.
    if (sockets++ > 0) return void socket.close();
    const node = socket.connectToServer();
    socket.onMessage((data) => {
      // A node finds a nonce that it has not issued stale, as it does after a change of node.
      const isSpoiled = staleAnswers < 2 && /^REGISTER .*nonce="/s.test(String(data));
      if (isSpoiled) staleAnswers += 1;
      node.send(isSpoiled ? String(data).replace(' nonce="', ' nonce="0') : data);
    });
  });
  await logIn("user", { tenant: office.tenant, extension: "101", page });
  await new Softphone(page).shows("Ready");
  expect(staleAnswers).toBe(2);
});

test("the phone connects although each node takes three seconds to accept it", async ({ office, logIn, page }) => {
  await page.routeWebSocket(/\/sip$/, async (socket) => {
    await new Promise((resolve) => setTimeout(resolve, 3_000));
    socket.connectToServer();
  });
  await logIn("user", { tenant: office.tenant, extension: "101", page });
  await expect(page.getByRole("button", { name: "Phone: Ready" })).toBeVisible({ timeout: 40_000 });
});

test("a user handles a call by keyboard, and the focus follows it", async ({ office }) => {
  const [ann, ben] = await Promise.all([office.phoneOf("101", { page: "history" }), office.phoneOf("102")]);
  const { page, panel } = ann;
  const link = page.getByRole("link", { name: "Call handling" });
  await link.focus();
  await ben.dial("101");
  await expect(panel).toBeFocused();
  await page.keyboard.press("Alt+a");
  await ann.shows("Connected");
  await page.keyboard.press("Alt+m");
  await expect(panel.getByRole("button", { name: "Unmute" })).toBeVisible();
  await page.keyboard.press("Alt+h");
  await expect(panel.getByRole("button", { name: "Resume" })).toBeVisible();
  await page.keyboard.press("Alt+x");
  await ben.shows("Ready");
  await expect(link).toBeFocused();

  await page.getByRole("searchbox").focus();
  await ben.dial("101");
  await ann.shows("Incoming call");
  await expect(page.getByRole("searchbox")).toBeFocused();
  await ann.answer();
  await expect(panel).toBeFocused();
});
