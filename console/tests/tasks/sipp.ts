// Runs SIPp on loopback, as a carrier or as a customer's PBX.

import { type ChildProcess, spawn } from "node:child_process";
import { createSocket } from "node:dgram";
import { once } from "node:events";

export const LOOPBACK = "127.0.0.1";

export async function freePort(): Promise<number> {
  const socket = createSocket("udp4").bind(0, LOOPBACK);
  await once(socket, "listening");
  const { port } = socket.address();
  await once(socket.close(), "close");
  return port;
}

/** SIPp ends by itself after three minutes, in case the test is killed. */
export async function startSipp(port: number, scenario: string[]): Promise<ChildProcess> {
  const addresses = ["-i", LOOPBACK, "-p", `${port}`, "-ci", LOOPBACK, "-mi", LOOPBACK, "-bind_local"];
  const options = ["-nostdin", "-deadcall_wait", "0", "-timeout", "180s"];
  const sipp = spawn("sipp", [...scenario, ...addresses, ...options], { stdio: "ignore" });
  await once(sipp, "spawn");
  return sipp;
}
