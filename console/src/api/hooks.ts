import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { t } from "../i18n";
import { apiUrl, fetchAll, load } from "./client";
import { ApiError } from "./error";
import { useAllows, useIsLimited } from "./session";
import { send } from "./transport";
import type { Input, ListPath, PathOf, Result, RowOf } from "./types";

/** Some changes cause no event, and some roles receive no events, so live data is also polled. */
const POLL_MS = 10_000;

export interface ReadOptions {
  enabled?: boolean;
  /** The polling interval in milliseconds. */
  every?: number;
  /** If false, events and polling do not reload the data. Use it for expensive reads, such as reports. */
  live?: boolean;
  /** Polls also while the tab is hidden. */
  inBackground?: boolean;
  /** Keeps showing the previous data while the data of a new URL loads. */
  keepPrevious?: boolean;
}

export const queryOptions = ({ enabled, every, live = true, inBackground, keepPrevious }: ReadOptions) => ({
  enabled,
  meta: { live },
  refetchInterval: every ?? (live && POLL_MS),
  refetchIntervalInBackground: inBackground,
  refetchOnWindowFocus: live,
  placeholderData: keepPrevious ? keepPreviousData : undefined,
});

const refuse = () => Promise.reject(new ApiError(403, t("Your role cannot read this")));

/** Pages add details from other resources. A read that limited staff lack gets its refusal without a request. */
function useRefusal(template: PathOf<"get">) {
  const [isLimited, isAllowed] = [useIsLimited(), useAllows(`GET ${template}`)];
  return isLimited && !isAllowed ? { queryFn: refuse, refetchInterval: false as const } : undefined;
}

/** Reads a URL that is only known at run time. */
export function useUrl<T>(url: string, options: ReadOptions = {}) {
  return useQuery<T>({ queryKey: [url], queryFn: ({ signal }) => load<T>(url, signal), ...queryOptions(options) });
}

/** The current version of a list's row, for a dialog that edits it. A row has no ETag, and may be outdated. */
export function useCurrent<Row>(template: string, path: Record<string, string | undefined>, row: Row): Row {
  const url = apiUrl(template, { path });
  const options = queryOptions({ enabled: row !== undefined && Boolean(path.key) });
  const query = useQuery<Row>({ queryKey: [url], queryFn: ({ signal }) => load(url, signal), gcTime: 0, ...options });
  return query.data ?? row;
}

/** Reads from the API, and keeps the result current. */
export function useGet<P extends PathOf<"get">>(template: P, input: Input<"get", P> & ReadOptions = {}) {
  const url = apiUrl(template, input);
  const options = { ...queryOptions(input), ...useRefusal(template) };
  return useQuery<Result<"get", P>>({ queryKey: [url], queryFn: ({ signal }) => load(url, signal), ...options });
}

/** Reads the answer to a POST that changes nothing, such as a quote. Only a write reloads it. */
export function usePreview<P extends PathOf<"post">>(template: P, input: Input<"post", P> & ReadOptions) {
  const [url, body] = [apiUrl(template, input), input.body];
  return useQuery<Result<"post", P>>({
    queryKey: [url, body],
    queryFn: async () => (await send(url, { method: "POST", body })).json(),
    gcTime: 0,
    ...queryOptions({ live: false, ...input }),
  });
}

/** Reads all items of a list, and keeps them current. */
export function useAll<P extends ListPath>(template: P, input: Input<"get", P> & ReadOptions = {}) {
  const url = apiUrl(template, input);
  const options = { ...queryOptions(input), ...useRefusal(template) };
  return useQuery<RowOf<P>[]>({ queryKey: [url, "all"], queryFn: () => fetchAll(url), ...options });
}
