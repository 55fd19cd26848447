// Chromium for the Rust end-to-end tests and the benchmark. Each line of input is a JSON command, and each line of
// output is its result.
//
//   node driver.mjs AUDIO.wav [FLAG...]     the microphone plays AUDIO in a loop, and Chromium gets the FLAGs

import { createInterface } from "node:readline";
import { chromium } from "playwright-core";

const TIMEOUT_MS = 20_000;
const [audio, ...flags] = process.argv.slice(2);

const browser = await chromium.launch({
  executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium",
  args: [
    "--use-fake-device-for-media-stream",
    "--use-fake-ui-for-media-stream",
    `--use-file-for-fake-audio-capture=${audio}`,
    "--allow-loopback-in-peer-connection",
    "--autoplay-policy=no-user-gesture-required",
    ...flags,
  ],
});

/** Runs in the page, and feeds the received audio to an analyser. */
function analyseReceivedAudio() {
  window.RTCPeerConnection = class extends RTCPeerConnection {
    constructor(...options) {
      super(...options);
      window.connection = this;
      this.addEventListener("signalingstatechange", () => {
        if (this.signalingState === "stable") this.gatheringAtAnswer ??= this.iceGatheringState;
      });
      this.addEventListener("track", ({ track }) => {
        const context = new AudioContext();
        window.analyser = new AnalyserNode(context, { fftSize: 8192, smoothingTimeConstant: 0 });
        context.createMediaStreamSource(new MediaStream([track])).connect(window.analyser);
      });
    }
  };
}

/** Runs in the page, and returns the loudest frequency in Hz, or 0 in silence. */
function loudestTone() {
  const { analyser } = window;
  if (!analyser) return 0;
  const levels = new Float32Array(analyser.frequencyBinCount);
  analyser.getFloatFrequencyData(levels);
  const loudest = levels.reduce((best, level, index) => (level > levels[best] ? index : best), 0);
  return levels[loudest] > -50 ? (loudest * analyser.context.sampleRate) / analyser.fftSize : 0;
}

/** Runs in the page, and returns how the newest call reaches its TURN server, or "direct". */
async function mediaPath() {
  const report = await window.connection.getStats();
  const transport = [...report.values()].find(({ type }) => type === "transport");
  const local = report.get(report.get(transport?.selectedCandidatePairId)?.localCandidateId);
  return local && (local.relayProtocol ?? "direct");
}

// A public demo has a self-signed certificate.
const context = await browser.newContext({ ignoreHTTPSErrors: true });
await context.addInitScript(analyseReceivedAudio);
context.setDefaultTimeout(TIMEOUT_MS);
context.on("console", (message) => console.error(message.text()));
context.on("weberror", (error) => console.error(error.error()));
let page = await context.newPage();

/** Stops the page's scripts, as browsers do with a background tab. */
let debuggerSession;
async function freeze() {
  debuggerSession = await context.newCDPSession(page);
  await debuggerSession.send("Debugger.enable");
  await debuggerSession.send("Debugger.pause");
}

const visibleText = (text, options) => page.getByText(text, options).filter({ visible: true }).first();

async function openPhone() {
  const button = page.getByRole("button", { name: /^Phone: / });
  if ((await button.getAttribute("aria-expanded")) !== "true") await button.click();
}

const commands = {
  open: async ({ url }) => void (await page.goto(url)),
  /** Opens another path at the page's node. */
  visit: async ({ path }) => void (await page.goto(new URL(path, page.url()).href)),
  reload: async () => void (await page.reload()),
  /** Opens another tab of the same user, which receives the following commands. */
  "another tab": async ({ url }) => {
    page = await context.newPage();
    await page.goto(url);
  },
  "turn to": async ({ tab }) => void (page = context.pages().at(tab)),
  close: async () => void (await page.close()),
  freeze,
  wake: async () => void (await debuggerSession.detach()),
  "open phone": openPhone,
  /** Waits until the service worker can load the page from another node. */
  "await failover worker": async () => {
    const isReady = async () =>
      Boolean(navigator.serviceWorker.controller && (await caches.match("/failover-settings")));
    for (const deadline = Date.now() + TIMEOUT_MS; !(await page.evaluate(isReady)); await page.waitForTimeout(50)) {
      if (Date.now() > deadline) throw new Error("the service worker has no node list");
    }
  },
  click: async ({ name, exact = true, in_phone: inPhone }) => {
    const scope = inPhone ? page.getByRole("region", { name: "Phone", exact: true }) : page;
    await scope.getByRole("button", { name, exact }).click();
  },
  follow: async ({ name }) => page.getByRole("link", { name, exact: true }).click(),
  sees: async ({ text }) => visibleText(text, { exact: true }).waitFor(),
  /** Returns the whole text of the element that contains `text`. */
  read: async ({ text }) => visibleText(text).innerText(),
  type: async ({ name, text }) => page.getByRole("textbox", { name, exact: true }).fill(text),
  /** The time of the first contentful paint, in milliseconds after the navigation started. */
  paint: async () => page.evaluate(() => performance.getEntriesByName("first-contentful-paint")[0]?.startTime),
  tone: async () => page.evaluate(loudestTone),
  "media path": async () => page.evaluate(mediaPath),
  "gathering at answer": async () => page.evaluate(() => window.connection.gatheringAtAnswer),
  /** Waits for a text that takes long to appear. */
  "sees later": async ({ text }) => visibleText(text).waitFor({ timeout: 6 * TIMEOUT_MS }),
};

for await (const line of createInterface({ input: process.stdin })) {
  const command = JSON.parse(line);
  try {
    console.log(JSON.stringify({ value: (await commands[command.do](command)) ?? null }));
  } catch (error) {
    console.log(JSON.stringify({ error: `${error}\n${await page.locator("body").innerText()}` }));
  }
}
await browser.close();
