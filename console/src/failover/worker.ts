// The service worker that keeps the console loadable when the node in the address bar is down or frozen: it fetches
// the page and its scripts from another node. It caches no files, so it never serves an outdated console.

import { fetchPatiently } from "./gateway";
import { listenForPush } from "./notifications";

/** The parts of the service worker API in use. TypeScript cannot load its worker types together with the DOM's. */
interface WorkerEvent extends MessageEvent<string[]> {
  request: Request;
  respondWith: (response: Promise<Response>) => void;
  waitUntil: (work: Promise<unknown>) => void;
}
declare const self: {
  addEventListener: (type: string, listener: (event: WorkerEvent) => void) => void;
  skipWaiting: () => Promise<void>;
  clients: { claim: () => Promise<void> };
};

/** The other nodes are asked too if the page's own node has not responded within this time. */
const HEAD_START_MS = 700;
/** After the own node has failed, it gets no head start for this long. */
const AVOID_MS = 15_000;
/** A browser behind a proxy may get no response at all from a node's own URL. */
const TIMEOUT_MS = 10_000;
const CACHE = "failover";
/** A cache entry with the node list as its body, and the page's security headers, which CORS hides, as its headers. */
const SETTINGS = "/failover-settings";
const SECURITY_HEADERS = ["content-security-policy", "x-content-type-options", "referrer-policy"];

let ownNodeFailedAt = 0;

async function saveSettings(nodes: string[]): Promise<void> {
  const page = await fetch("/", { method: "HEAD" });
  const headers = [...page.headers].filter(([name]) => SECURITY_HEADERS.includes(name));
  if (page.ok) await (await caches.open(CACHE)).put(SETTINGS, Response.json(nodes, { headers }));
}

async function fromOtherNodes(path: string): Promise<Response> {
  const settings = await caches.match(SETTINGS);
  const nodes: string[] = (await settings?.json()) ?? [];
  const attempts = nodes
    .filter((node) => node !== location.origin)
    .map(async (node) => {
      // A cached copy from a visit to that node has no CORS headers.
      const response = await fetch(`${node}${path}`, { cache: "no-store", signal: AbortSignal.timeout(TIMEOUT_MS) });
      if (!response.ok) throw new Error(`${node} responded with ${response.status}`);
      return response;
    });
  const response = await Promise.any(attempts);
  // A new response counts as coming from the page's origin, so that its relative URLs keep passing through here.
  const headers = new Headers(settings?.headers);
  headers.set("content-type", response.headers.get("content-type") ?? "application/octet-stream");
  return new Response(response.body, { headers });
}

async function fromAnyNode(request: Request, path: string): Promise<Response> {
  let hasOwnResponse = false;
  const own = fetchPatiently(request).then((response) => {
    hasOwnResponse = true;
    ownNodeFailedAt = 0;
    return response;
  });
  const headStart = Date.now() - ownNodeFailedAt < AVOID_MS ? 0 : HEAD_START_MS;
  await Promise.race([own.catch(() => {}), new Promise((resolve) => setTimeout(resolve, headStart))]);
  if (hasOwnResponse) return own;
  ownNodeFailedAt = Date.now();
  return Promise.any([own, fromOtherNodes(path)]).catch(() => Response.error());
}

self.addEventListener("install", (event) => event.waitUntil(self.skipWaiting()));
self.addEventListener("activate", (event) => event.waitUntil(self.clients.claim()));
self.addEventListener("message", (event) => event.waitUntil(saveSettings(event.data)));
self.addEventListener("fetch", (event) => {
  const { method, mode, destination, url } = event.request;
  const { origin, pathname } = new URL(url);
  // API requests have their own failover. Routes that describe one node must come from that node.
  const isServerRoute = /^\/(v1|provision|sip|metrics|healthz|readyz)(\/|$)/.test(pathname);
  const isConsoleFile = mode === "navigate" || ["script", "style", "image", "font"].includes(destination);
  if (method !== "GET" || origin !== location.origin || isServerRoute || !isConsoleFile) return;
  event.respondWith(fromAnyNode(event.request, mode === "navigate" ? "/" : pathname));
});

listenForPush();
