// Memory of an idle WebSocket in a node: node sockets.mjs HOST:PORT PID COUNT. One line of JSON.

import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { request } from "node:http";

const [at, pid, count] = process.argv.slice(2);
const [host, port] = at.split(":");
const memoryKb = () => Number(/VmRSS:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1]);

const headers = () => ({
  connection: "Upgrade",
  upgrade: "websocket",
  "sec-websocket-version": "13",
  "sec-websocket-protocol": "sip",
  "sec-websocket-key": randomBytes(16).toString("base64"),
});
const opened = () =>
  new Promise((done, failed) => {
    const asked = request({ host, port, path: "/sip", headers: headers() });
    asked.on("upgrade", (_, socket) => done(socket)).on("error", failed);
    asked.on("response", ({ statusCode }) => failed(new Error(`status ${statusCode}`)));
    asked.end();
  });
const open = async (many) => {
  const sockets = [];
  while (sockets.length < many) sockets.push(await opened());
  return sockets;
};

// The first ones warm up what is there once for all.
const sockets = await open(Number(count));
const before = memoryKb();
sockets.push(...(await open(Number(count))));
await new Promise((rested) => setTimeout(rested, 1_000));
console.log(JSON.stringify({ kb: (memoryKb() - before) / Number(count) }));
for (const socket of sockets) socket.destroy();
