import { QueryClient } from "@tanstack/react-query";

export const queryClient = new QueryClient({
  // The transport already tries every node, and the nodes may be reachable while the browser reports being offline.
  defaultOptions: { queries: { retry: false, networkMode: "always" }, mutations: { networkMode: "always" } },
});

let lastRefresh = Promise.resolve();

/** Reloads the data on the page. Every write does this. */
export function refresh() {
  lastRefresh = queryClient.invalidateQueries({ predicate: (query) => !query.meta?.constant });
  return lastRefresh;
}

/** Resolves when the page shows the result of the last write. */
export const refreshed = () => lastRefresh;

/** Reloads the data that events can change, without interrupting a request that is under way. */
export const refreshLive = () =>
  queryClient.invalidateQueries({ predicate: (query) => query.meta?.live === true }, { cancelRefetch: false });
