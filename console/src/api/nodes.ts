// Chooses where requests go: to the origin that served the page, and to a node's own URL only while that origin fails.

import { isGatewayError, pause } from "../failover/gateway";

const PROBE_TIMEOUT_MS = 2_000;
/** How long a node counts as reachable after it has answered a probe. */
const REACHABLE_MS = 15_000;
/** How often the page's origin is probed while requests go elsewhere. */
const RETURN_MS = 1_000;

const { origin } = location;
let nodes: string[] = [];
let active = origin;
let isReturning = false;
const probes = new Set<string>();
const answeredAt = new Map<string, number>();

/**
 * Dispatches `failover` when requests move to another node, `moved` when open streams must connect again, and `expired`
 * when the server rejects the session.
 */
export const connection = new EventTarget();

/** `responder` has served the session. */
export function setNodes(urls: string[], responder = origin) {
  nodes = urls.map((url) => new URL(url).origin);
  active = responder;
  void returnToOrigin();
}

/** Whether the page came from a proxy or from another name of a node. The browser may then reach no node's own URL. */
export const isProxied = () => nodes.length > 0 && !nodes.includes(origin);

/** The base URL that currently receives the requests. */
export const activeNode = () => active;

/** The base URLs that are worth a request, the page's origin first. */
export function usableNodes(): string[] {
  const isUsable = (node: string) => !isProxied() || Date.now() - (answeredAt.get(node) ?? 0) < REACHABLE_MS;
  return [origin, ...nodes.filter((node) => node !== origin && isUsable(node))];
}

/** Whether the browser gets a response from a node at this base URL. */
export const responds = (node: string): Promise<boolean> =>
  fetch(`${node}/healthz`, { cache: "no-store", signal: AbortSignal.timeout(PROBE_TIMEOUT_MS) }).then(
    (response) => !isGatewayError(response),
    () => false,
  );

/** Finds out in the background which nodes a proxied page can reach. Nothing waits for the others. */
export function probeNodes() {
  for (const node of isProxied() ? nodes : []) {
    if (probes.has(node)) continue;
    probes.add(node);
    void responds(node).then((isUp) => {
      probes.delete(node);
      answeredAt.set(node, isUp ? Date.now() : 0);
    });
  }
}

/** Moves on to the next usable node if `node` is the active one. */
export function leaveNode(node: string) {
  if (node !== active) return;
  probeNodes();
  const usable = usableNodes();
  active = usable[(usable.indexOf(node) + 1) % usable.length] ?? origin;
  // Also without a change of URL, a proxy may give a new connection to another node.
  connection.dispatchEvent(new Event("moved"));
  if (active !== node) connection.dispatchEvent(new Event("failover"));
  void returnToOrigin();
}

async function returnToOrigin() {
  if (isReturning) return;
  isReturning = true;
  while (isProxied() && active !== origin) {
    await pause(RETURN_MS);
    if (!(await responds(origin))) continue;
    active = origin;
    connection.dispatchEvent(new Event("moved"));
  }
  isReturning = false;
}

/**
 * A link for somebody else's browser. Without `api.public_url`, the server builds it from a node's own URL, which that
 * browser may not reach. A desk phone's link stays, and so does any link on a page that came through a local tunnel.
 */
export function publicLink(link: string): string {
  const url = new URL(link, origin);
  const isTunnel = /^(localhost|127\.0\.0\.1|\[::1\])$/.test(location.hostname);
  const stays = !isProxied() || isTunnel || !nodes.includes(url.origin) || url.pathname.startsWith("/provision/");
  return stays ? link : origin + url.pathname + url.search + url.hash;
}
