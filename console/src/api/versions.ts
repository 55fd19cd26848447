// The ETags of the resources on the page. A save sends its resource's ETag, and so cannot undo somebody else's change.

import { queryClient } from "./cache";

const etags = new Map<string, string>();
let foreignChanges = 0;

/** Notes the version that a query has loaded. */
export function noteLoaded(url: string, etag: string | null): void {
  if (!etag) return;
  if (etags.has(url) && etags.get(url) !== etag) foreignChanges += 1;
  etags.set(url, etag);
}

/** Notes the version that this page has written. */
export function noteSaved(url: string, etag: string | null): void {
  if (etag) etags.set(url, etag);
}

/** The ETag of a resource that the page shows. */
export function shownVersion(url: string): string | undefined {
  const query = queryClient.getQueryCache().find({ queryKey: [url], exact: true });
  return query?.isActive() && query.state.data !== undefined ? etags.get(url) : undefined;
}

/** Counts the reloads that have found a version which this page did not write. */
export const countForeignChanges = (): number => foreignChanges;
