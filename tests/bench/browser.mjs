// What somebody notices at the browser phone: node browser.mjs LINK, with the link that `tandem demo` prints. One line of JSON.

import { spawn } from "node:child_process";
import { createInterface } from "node:readline";

const [link, times = "10"] = process.argv.slice(2);
const folder = new URL("../..", import.meta.url).pathname;
const driver = spawn("node", [`${folder}console/tests/driver.mjs`, `${folder}crates/prompts/en/colleague.wav`], {
  stdio: ["pipe", "pipe", "ignore"],
});
const answers = createInterface({ input: driver.stdout })[Symbol.asyncIterator]();

async function order(act, more) {
  driver.stdin.write(`${JSON.stringify({ do: act, ...more })}\n`);
  const { value } = await answers.next();
  const said = JSON.parse(value);
  if (said.error) throw new Error(`${act}: ${said.error}`);
  return said.value;
}
const rest = (ms) => new Promise((over) => setTimeout(over, ms));
const median = (all) => all.toSorted((a, b) => a - b)[Math.floor(all.length / 2)];

await order("open", { url: link });
await order("click", { name: "Answer" });
await order("sees", { text: "Connected" });
const [paints, silences] = [[], []];
for (let time = 0; time < Number(times); time += 1) {
  await rest(1_500);
  const begun = performance.now();
  await order("reload");
  while (!(await order("tone")) && performance.now() - begun < 10_000) await rest(10);
  silences.push(performance.now() - begun);
  paints.push(await order("paint"));
}
driver.stdin.end();
console.log(JSON.stringify({ paint_ms: median(paints), silence_ms: median(silences), silence_ms_max: Math.max(...silences) }));
