// A reverse proxy's responses while the node behind it is down.

/** How long requests are repeated at a proxy, which needs some time to choose another node. */
export const PROXY_PATIENCE_MS = 8_000;
export const PROXY_PAUSE_MS = 300;

export const pause = (ms: number) => new Promise<void>((resolve) => setTimeout(resolve, ms));

/** A node's own errors are problem documents, and a proxy's are not. */
export const isGatewayError = ({ status, headers }: Response) =>
  status >= 502 && status <= 504 && !headers.get("content-type")?.includes("problem+json");

/** Repeats a request while a proxy has no node for it. After a 504, a node may still be at work on a write. */
export async function fetchPatiently(request: RequestInfo, write?: RequestInit): Promise<Response> {
  for (const end = Date.now() + PROXY_PATIENCE_MS; ; await pause(PROXY_PAUSE_MS)) {
    const response = await fetch(request, write);
    if (!isGatewayError(response) || (write && response.status === 504) || Date.now() > end) return response;
  }
}
