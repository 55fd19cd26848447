// Pages through a list by its cursors.

import { useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { type ListPage, apiUrl, request } from "../../api";
import { type ReadOptions, queryOptions } from "../../api/hooks";
import { setUrlParams, useUrlState } from "../hooks";

/** The archive may return short pages while it scans. This bounds the requests that fill one page of the table. */
const MAX_REQUESTS = 20;

async function fetchPage<Row>(url: string, size: number, start: string): Promise<ListPage<Row>> {
  const page: ListPage<Row> = { items: [], next_cursor: start || undefined };
  for (let requests = 0; requests < MAX_REQUESTS; requests += 1) {
    const query = { limit: size - page.items.length, cursor: page.next_cursor };
    const part = await request<ListPage<Row>>("GET", apiUrl(url, { query }));
    page.items.push(...part.items);
    page.next_cursor = part.next_cursor;
    page.total ??= part.total;
    if (!page.next_cursor || page.items.length >= size) break;
  }
  return page;
}

/** A short hash of a list's URL. It is stored with the cursor, so that a changed filter returns to the first page. */
const fingerprint = (url: string) => [...url].reduce((hash, c) => (hash * 31 + c.charCodeAt(0)) >>> 0, 0).toString(36);

export function usePages<Row>(url: string, size: number, parameter: string, options: ReadOptions) {
  const [stored] = useUrlState(parameter);
  const [owner, ...rest] = stored.split("~");
  const cursor = owner === fingerprint(url) ? rest.join("~") : "";
  const [previous, setPrevious] = useState<Record<string, string>>({});
  const query = useQuery<ListPage<Row>>({
    queryKey: [url, size, cursor],
    queryFn: () => fetchPage<Row>(url, size, cursor),
    ...queryOptions({ ...options, keepPrevious: true }),
  });
  const go = (to?: string) => setUrlParams({ [parameter]: to && `${fingerprint(url)}~${to}` });
  const next = query.isPlaceholderData ? undefined : query.data?.next_cursor;
  const goNext = (to: string) => {
    setPrevious({ ...previous, [to]: cursor });
    go(to);
  };
  return {
    query,
    // Cursors only lead forwards, so after a reload "Previous" returns to the first page.
    onPrevious: cursor ? () => go(previous[cursor]) : undefined,
    onNext: next ? () => goNext(next) : undefined,
  };
}
