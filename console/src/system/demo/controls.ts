// The requests that `tandem demo` itself serves, beside its first node.

import type { Session } from "../../api";

const PORT = 8081;

/** The result of a scenario with billed calls. */
export interface Spent {
  calls: number;
  answered: number;
  balance: string;
  lost: string;
  alert_ms: number | null;
}

export async function control<T = void>({ nodes, token }: Session, path: string): Promise<T> {
  const { protocol, hostname } = new URL(nodes.toSorted()[0] ?? location.href);
  const request = { method: "POST", headers: { authorization: `Bearer ${token}` } };
  const response = await fetch(`${protocol}//${hostname}:${PORT}/${path}`, request).catch(() => {
    throw new Error("The demo does not respond. Check that it is still running.");
  });
  if (response.status === 409) throw new Error("Another scenario is still running.");
  const text = await response.text();
  if (!response.ok) throw new Error(text || `The demo responded with status ${response.status}.`);
  return text ? JSON.parse(text) : (undefined as T);
}
