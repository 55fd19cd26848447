// The session cookie reaches only the node that served the page. So that a reload works when that node is down, the
// tab also keeps the session's token and the node list.

import type { Session } from "../api/types";
import { t } from "../i18n";

const KEY = "tandem.session";
/** The other nodes are asked too if the page's own node has not responded within this time. */
const HEAD_START_MS = 500;
/** A browser behind a proxy may get no response at all from a node's own URL. */
const TIMEOUT_MS = 3_000;

type Remembered = Pick<Session, "token" | "nodes">;
/** A session, and the base URL that has served it. */
type Served = [Session, string];

export const rememberSession = ({ token, nodes }: Remembered): void =>
  sessionStorage.setItem(KEY, JSON.stringify({ token, nodes }));

async function fromNode(node: string, token: string): Promise<Served> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const response = await fetch(`${node}/v1/session`, { headers: { authorization: `Bearer ${token}` }, signal });
  if (!response.ok) throw new Error(t("{node} responded with {status}", { node, status: response.status }));
  return [await response.json(), new URL(node).origin];
}

/** Returns the outcome of `request` to the page's node, unless that node is down and another one responds. */
export async function withSessionFailover(request: Promise<Session>): Promise<Served> {
  const own = request.then((session): Served => [session, location.origin]);
  const remembered: Remembered | null = JSON.parse(sessionStorage.getItem(KEY) ?? "null");
  if (!remembered) return own;
  const hasResponded = own.then(
    () => true,
    ({ status }: { status?: number }) => Boolean(status && status < 500),
  );
  const headStart = new Promise<false>((resolve) => setTimeout(resolve, HEAD_START_MS, false));
  if (await Promise.race([hasResponded, headStart])) return own;
  const others = remembered.nodes.filter((node) => node !== location.origin);
  return Promise.any([own, ...others.map((node) => fromNode(node, remembered.token))]).catch(() => own);
}
