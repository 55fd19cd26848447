// Chromium for the end-to-end tests: it takes an order on each line of its input, and says on a line what came of it.
//
//   node driver.mjs SOUND.wav     SOUND is what its microphone hears, over and over

import { createRequire } from "node:module";
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { chromium } from "playwright-core";

const TIMEOUT_MS = 20_000;
const [sound] = process.argv.slice(2);

const browser = await chromium.launch({
  executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium",
  args: [
    "--use-fake-device-for-media-stream",
    "--use-fake-ui-for-media-stream",
    `--use-file-for-fake-audio-capture=${sound}`,
    "--allow-loopback-in-peer-connection",
    "--autoplay-policy=no-user-gesture-required",
  ],
});

/** What the page hears goes to an analyser too. */
function listen() {
  const Connection = RTCPeerConnection;
  window.RTCPeerConnection = class extends Connection {
    constructor(...how) {
      super(...how);
      window.connection = this;
      this.addEventListener("track", ({ track }) => {
        const context = new AudioContext();
        window.ear = new AnalyserNode(context, { fftSize: 8192, smoothingTimeConstant: 0 });
        context.createMediaStreamSource(new MediaStream([track])).connect(window.ear);
      });
    }
  };
}

// Nobody vouches for the certificate of a public demo.
const person = await browser.newContext({ ignoreHTTPSErrors: true });
await person.addInitScript(listen);
person.setDefaultTimeout(TIMEOUT_MS);
person.on("console", (message) => console.error(message.text()));
person.on("weberror", (error) => console.error(error.error()));
let page = await person.newPage();

/** A page whose scripts stand still, as browsers do it in the background. */
let frozen;
async function freeze() {
  frozen = await person.newCDPSession(page);
  await frozen.send("Debugger.enable");
  await frozen.send("Debugger.pause");
}

/** The loudest tone, in Hz; 0 in silence. */
function tone() {
  if (!window.ear) return 0;
  const levels = new Float32Array(window.ear.frequencyBinCount);
  window.ear.getFloatFrequencyData(levels);
  const loudest = levels.reduce((best, level, at) => (level > levels[best] ? at : best), 0);
  return levels[loudest] > -50 ? (loudest * window.ear.context.sampleRate) / window.ear.fftSize : 0;
}

const axe = readFileSync(createRequire(import.meta.url).resolve("axe-core"), "utf8");

/** What people with other eyes or hands would stumble over (WCAG 2.2 AA). */
async function faults() {
  await page.evaluate(axe);
  const run = () => window.axe.run({ runOnly: ["wcag2a", "wcag2aa", "wcag21aa", "wcag22aa"] });
  const { violations } = await page.evaluate(run);
  return violations.map(({ id, nodes }) => `${id}: ${nodes[0].html}`);
}

/** Visits all pages; gives their titles, and what is wrong there. */
async function walk({ shots }) {
  // The lists join the menu all at once, when the description of the API has come.
  await page.locator('nav a[href*="/tenant/"]').first().waitFor();
  const links = await page.locator("nav a").evaluateAll((all) => all.map((one) => one.getAttribute("href")));
  const found = { titles: [], faults: [] };
  for (const link of links) {
    await page.locator(`nav a[href="${link}"]`).click();
    const title = page.locator("main h2").first();
    await title.waitFor();
    await page.getByLabel("Loading").waitFor({ state: "detached" });
    found.titles.push(await title.innerText());
    const wrong = [...(await faults()), ...(await page.locator("main [role=alert]").allInnerTexts())];
    found.faults.push(...wrong.map((fault) => `${link}: ${fault}`));
    if (shots) await page.screenshot({ path: `${shots}${link.replaceAll("/", "-")}.png` });
  }
  return found;
}

const orders = {
  open: async ({ url }) => void (await page.goto(url)),
  reload: async () => void (await page.reload()),
  /** One more tab of the same person; orders go there from now on. */
  "another tab": async ({ url }) => {
    page = await person.newPage();
    await page.goto(url);
  },
  /** To the first tab, or the last one. */
  "turn to": async ({ tab }) => void (page = person.pages().at(tab)),
  close: async () => void (await page.close()),
  freeze,
  wake: async () => void (await frozen.detach()),
  click: async ({ name }) => page.getByRole("button", { name, exact: true }).click(),
  sees: async ({ text }) => page.getByText(text, { exact: true }).first().waitFor(),
  follow: async ({ name }) => page.getByRole("link", { name, exact: true }).click(),
  /** Where a link leads. */
  address: async ({ name }) => page.getByRole("link", { name, exact: true }).getAttribute("href"),
  /** All of a text that begins so. */
  read: async ({ text }) => page.getByText(text).first().innerText(),
  type: async ({ name, text }) => page.getByLabel(name).and(page.locator("input, textarea")).fill(text),
  /** Gives a file to the field for one. */
  attach: async ({ path }) => page.locator("input[type=file]").setInputFiles(path),
  /** When the first page was there, in ms after it was asked for. */
  paint: async () => page.evaluate(() => performance.getEntriesByName("first-contentful-paint")[0]?.startTime),
  tone: async () => page.evaluate(tone),
  walk,
  shot: async ({ path }) => void (await page.screenshot({ path })),
};

for await (const line of createInterface({ input: process.stdin })) {
  const order = JSON.parse(line);
  try {
    console.log(JSON.stringify({ value: (await orders[order.do](order)) ?? null }));
  } catch (error) {
    console.log(JSON.stringify({ error: `${error}\n${await page.locator("body").innerText()}` }));
  }
}
await browser.close();
