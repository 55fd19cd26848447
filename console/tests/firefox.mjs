// See firefox.sh: node firefox.mjs LINK

import assert from "node:assert/strict";
import puppeteer from "puppeteer-core";

const [link] = process.argv.slice(2);
const browser = await puppeteer.launch({
  browser: "firefox",
  executablePath: process.env.FIREFOX ?? "/usr/bin/firefox-esr",
  acceptInsecureCerts: true,
  defaultViewport: { width: 1400, height: 900 },
  extraPrefsFirefox: {
    "media.navigator.streams.fake": true,
    "media.navigator.permission.disabled": true,
    "media.autoplay.default": 0,
  },
});
const page = await browser.newPage();
await page.evaluateOnNewDocument(() => {
  const Connection = RTCPeerConnection;
  window.RTCPeerConnection = class extends Connection {
    constructor(...options) {
      super(...options);
      window.connection = this;
    }
  };
});

const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
const click = (tag, name) => page.locator(`::-p-xpath(//${tag}[normalize-space()="${name}"])`).click();

/** The number of packets received within a second, and their SRTP cipher. */
async function measureAudio() {
  const readStats = () =>
    page.evaluate(async () => {
      const all = [...(await window.connection.getStats()).values()];
      const of = (type) => all.find((one) => one.type === type);
      return { cipher: of("transport")?.srtpCipher, packets: of("inbound-rtp")?.packetsReceived ?? 0 };
    });
  const before = await readStats();
  await sleep(1_000);
  const { cipher, packets } = await readStats();
  return { cipher, packets: packets - before.packets };
}

/** Waits until audio arrives at nearly the full packet rate. */
async function awaitAudio(what) {
  for (let tries = 0; tries < 10; tries += 1) {
    const { cipher, packets } = await measureAudio();
    if (packets > 40) return console.log(`${what}: ${packets} packets in a second, ${cipher}`);
  }
  assert.fail(`${what}: no audio arrives`);
}

try {
  await page.goto(link);
  await click("button", "Answer");
  // The phone creates its connection only once the microphone is open.
  await page.waitForFunction(() => window.connection !== undefined);
  await awaitAudio("answered");
  await click("a", "Failover demo");
  await click("button", "Kill the call's node");
  await sleep(1_000);
  await awaitAudio("its node was killed");
  await click("button", "Hang up");
} finally {
  await browser.close();
}
