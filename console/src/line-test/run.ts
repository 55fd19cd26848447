// Runs a line test in the browser. The node chooses each load, and stores each sample.

import { ApiError, type Schemas } from "../api";
import { responds } from "../api/nodes";
import { t } from "../i18n";
import { ask } from "../signup/visitor";
import { Line, NoUdpError, sleep } from "./line";

export type Link = Schemas["LineLinkView"];
export type Run = Schemas["LineRunView"];
type Session = Schemas["LineSessionView"];
type Load = Schemas["LineLoadView"];

/** More streams would measure the computer, and not its line. */
const BROWSER_CALLS_MAX = 50;
const REQUEST_TIMEOUT_MS = 20_000;

export const callsTried = (link: Link) => Math.min(link.calls, BROWSER_CALLS_MAX);

async function post<T>(url: string, body: object): Promise<T> {
  const late = sleep(REQUEST_TIMEOUT_MS).then(() => Promise.reject(new ApiError(0, t("The server does not respond"))));
  return Promise.race([ask<T>(url, body), late]);
}

/** The other nodes that the browser can reach. Behind a proxy, there may be none. */
async function otherNodes(link: Link): Promise<string[]> {
  const others = link.nodes.filter((node) => new URL(node).origin !== location.origin);
  const isUp = await Promise.all(others.map(responds));
  return others.filter((_, index) => isUp[index]);
}

/** Opens a session at the page's origin, or else at another node. Returns it with the link's URL there. */
async function openSession(link: Link, path: string, relayed: boolean): Promise<[Session, string]> {
  const body = { calls: callsTried(link), ...(relayed && { relayed }) };
  const openAt = async (url: string): Promise<[Session, string]> => [await post(`${url}/sessions`, body), url];
  try {
    return await openAt(path);
  } catch (error) {
    if (error instanceof ApiError && error.status !== 0 && error.status < 500) throw error;
    // The origin gets a second try, because a proxy may have chosen another node meanwhile.
    for (const node of [...(await otherNodes(link)), location.origin]) {
      const opened = await openAt(node + path).catch(() => undefined);
      if (opened) return opened;
    }
    throw error;
  }
}

/** `onStep` gets the calls of each step as it begins. A line without UDP gets a second run, through a TURN server. */
export async function runTest(link: Link, path: string, onStep: (calls: number) => void): Promise<Run> {
  if (!("RTCPeerConnection" in window)) throw new NoUdpError();
  try {
    return await runOnce(link, path, false, onStep);
  } catch (error) {
    if (error instanceof NoUdpError && link.turn) return runOnce(link, path, true, onStep);
    throw error;
  }
}

async function runOnce(link: Link, path: string, relayed: boolean, onStep: (calls: number) => void): Promise<Run> {
  const line = new Line(callsTried(link));
  try {
    const [session, url] = await openSession(link, path, relayed);
    await line.connect(session);
    for (let load: Load = session.load; ;) {
      onStep(load.calls);
      await line.setCalls(load.calls);
      await sleep(load.settle_ms);
      const downstream = await line.measure(load.calls, load.duration_ms);
      // An overloaded line must not delay the request.
      await line.setCalls(1);
      const progress = await post<Schemas["LineProgressView"]>(`${url}/samples`, {
        session: session.id,
        ...downstream,
      });
      if (!progress.load) return progress.run;
      load = progress.load;
    }
  } finally {
    line.close();
  }
}
