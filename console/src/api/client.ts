// The typed API client.

import { createQuerySerializer, defaultPathSerializer } from "openapi-fetch";
import { refresh } from "./cache";
import { ApiError, isNotFound } from "./error";
import { connection } from "./nodes";
import { type SendOptions, send } from "./transport";
import type { Input, ListPage, Method, PathOf, Query, Result } from "./types";
import { noteLoaded, noteSaved, shownVersion } from "./versions";

const serializeQuery = createQuerySerializer();

/** Fills in an OpenAPI path. Query parameters that are `undefined` or `null` are left out. */
export function apiUrl(template: string, input: { path?: unknown; query?: unknown } = {}): string {
  const query = serializeQuery(input.query ?? {});
  const path = defaultPathSerializer(template, (input.path ?? {}) as Record<string, unknown>);
  return query ? `${path}${path.includes("?") ? "&" : "?"}${query}` : path;
}

/** Reads the data of a query, and notes its version. */
export async function load<T>(url: string, signal: AbortSignal): Promise<T> {
  const response = await send(url);
  const body: T = await response.json();
  if (!signal.aborted) noteLoaded(url, response.headers.get("etag"));
  return body;
}

/** Sends a request to a URL that is only known at run time. A PUT replaces only the version that the page shows. */
export async function request<T>(
  method: Uppercase<Method>,
  url: string,
  body?: unknown,
  condition?: SendOptions["condition"],
): Promise<T> {
  const shown = method === "PUT" && shownVersion(url);
  const response = await send(url, { method, body, condition: condition ?? (shown ? { "if-match": shown } : {}) });
  if (method === "PUT") noteSaved(url, response.headers.get("etag"));
  const text = await response.text();
  // The repetition of a write gets the stored response, which has only the texts.
  const [coded, texts] = ["x-tandem-warning-messages", "x-tandem-warning"].map((name) => response.headers.get(name));
  const warnings: unknown = coded ? JSON.parse(coded) : [{ text: texts, code: "other", params: {} }];
  if (texts) connection.dispatchEvent(new CustomEvent("warning", { detail: warnings }));
  if (method !== "GET") void refresh();
  return (text ? JSON.parse(text) : undefined) as T;
}

const operation =
  <M extends Method>(method: M) =>
  <P extends PathOf<M>>(template: P, input: Input<M, P> = {}) =>
    request<Result<M, P>>(method.toUpperCase() as Uppercase<Method>, apiUrl(template, input), input.body);

/** A PUT that refuses to replace an existing resource, with the error at the form field `keyField`. */
export const createAt = <T>(url: string, body: unknown, keyField = "name") =>
  request<T>("PUT", url, body, { "if-none-match": "*" }).catch((error: unknown) => {
    const exists = error instanceof ApiError && error.code === "precondition_failed";
    throw exists ? ApiError.alreadyInUse(keyField) : error;
  });

const create = <P extends PathOf<"put">>(template: P, input: Input<"put", P>, keyField?: string) =>
  createAt<Result<"put", P>>(apiUrl(template, input), input.body, keyField);

/** The condition that a resource is still as it is now, or still missing. */
export const unchangedSinceNow = (url: string): Promise<SendOptions["condition"]> =>
  send(url).then(
    ({ headers }) => ({ "if-match": headers.get("etag") ?? "*" }),
    (error: unknown) => (isNotFound(error) ? { "if-none-match": "*" } : Promise.reject(error)),
  );

/** Each method returns the response's body, or throws an `ApiError`. */
export const api = {
  get: operation("get"),
  put: operation("put"),
  post: operation("post"),
  delete: operation("delete"),
  create,
};

/** Reads all pages of a list. */
export async function fetchAll<Row>(url: string): Promise<Row[]> {
  const rows: Row[] = [];
  let cursor: ListPage<Row>["next_cursor"];
  do {
    const query: Query = { limit: 1000, cursor };
    const page = await request<ListPage<Row>>("GET", apiUrl(url, { query }));
    rows.push(...page.items);
    cursor = page.next_cursor;
  } while (cursor);
  return rows;
}

export const fetchBlob = async (url: string) => (await send(url, { slow: true })).blob();

/** Makes the browser save `content` as a file. */
export function saveFile(content: Blob, fileName: string) {
  const link = Object.assign(document.createElement("a"), { href: URL.createObjectURL(content), download: fileName });
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}

export const download = async (url: string, fileName: string) => saveFile(await fetchBlob(url), fileName);
