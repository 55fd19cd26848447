// Follows the cluster's event stream, and reloads the page's data after events.

import { useEffect, useEffectEvent } from "react";
import { isGatewayError } from "../failover/gateway";
import { refreshLive } from "./cache";
import { apiUrl } from "./client";
import { activeNode, connection, isProxied, leaveNode } from "./nodes";
import { authorization } from "./transport";
import type { Schemas, Session } from "./types";

/** Events within this time cause one reload. */
const BATCH_MS = 700;
const RECONNECT_MS = 1_000;

type ServerEvent = Schemas["EventView"];
const listeners = new Set<(event: ServerEvent) => void>();
let batch: ReturnType<typeof setTimeout> | undefined;

function publish(event: ServerEvent) {
  for (const listener of listeners) listener(event);
  batch ??= setTimeout(() => {
    batch = undefined;
    if (!document.hidden) void refreshLive();
  }, BATCH_MS);
}

async function* readEvents(body: NonNullable<Response["body"]>): AsyncGenerator<ServerEvent> {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let partial = "";
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const lines = (partial + chunk.value).split("\n");
    partial = lines.pop() ?? "";
    for (const line of lines) if (line.startsWith("data:")) yield JSON.parse(line.slice("data:".length));
  }
}

async function follow(url: string, stop: AbortSignal) {
  let lastId = "";
  while (!stop.aborted) {
    const node = activeNode();
    // A frozen node keeps the stream open, so the stream moves when another request fails over.
    const attempt = new AbortController();
    connection.addEventListener("moved", () => attempt.abort(), { signal: attempt.signal });
    const signal = AbortSignal.any([stop, attempt.signal]);
    let wasOpen = false;
    try {
      const headers = { ...authorization(), ...(lastId && { "last-event-id": lastId }) };
      const response = await fetch(node + url, { headers, signal });
      wasOpen = true;
      // After a proxy's error, the stream continues from the same event.
      if (isGatewayError(response)) leaveNode(node);
      else if (!response.ok || !response.body) lastId = "";
      else
        for await (const event of readEvents(response.body)) {
          lastId = event.id;
          publish(event);
        }
    } catch {
      // A proxy also cuts streams while it is healthy, so only a failed reconnection counts there.
      if (!signal.aborted && !(wasOpen && isProxied())) leaveNode(node);
    }
    attempt.abort();
    await new Promise((resolve) => setTimeout(resolve, RECONNECT_MS));
  }
}

/** Follows the widest stream that the session may read. Returns the function that stops it. */
export function followEvents({ may, tenant, phone }: Session): () => void {
  const stop = new AbortController();
  const streams = ["/v1/events", "/v1/tenants/{tenant}/events", ...(phone ? ["/v1/tenants/{tenant}/chat/events"] : [])];
  const template = streams.find((path) => may.includes(`GET ${path}`));
  if (template) void follow(apiUrl(template, { path: { tenant } }), stop.signal);
  return () => stop.abort();
}

/** Calls `listener` for each event. The role `user` receives only those of its own chat. */
export function useServerEvents(listener: (event: ServerEvent) => void) {
  const onEvent = useEffectEvent(listener);
  useEffect(() => {
    const forward = (event: ServerEvent) => onEvent(event);
    listeners.add(forward);
    return () => void listeners.delete(forward);
  }, []);
}
