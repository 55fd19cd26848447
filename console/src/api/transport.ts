// Sends each request to a node that responds.

import { t } from "../i18n";
import { ApiError, toApiError } from "./error";
import { encodePassword, needsPassword, withPassword } from "./password";

/** How long a node may take before the request goes to the next node. */
const TIMEOUT_MS = 5_000;
/** The timeout for files and credentials, and for the last node that is left to try. */
const LONG_TIMEOUT_MS = 60_000;
/** These routes hash a password, which is slow on a busy node. A repetition would find the credentials changed. */
const CREDENTIALS = /^\/v1\/session\/(password|second-factor|recovery-codes)/;
/** These routes wait for a mail relay. */
const MAILING = /\/(invitation|people)(\?|$)/;
/** These routes convert or carry a whole tenant, which takes minutes. Another node would start all over. */
const WHOLE_TENANT = /^\/v1\/(imports|tenants\/[^/]+\/(archive|migration\/(rehearsal|returns)))(\?|$)/;

let nodes = [location.origin];
let active = location.origin;
let token: string | undefined;
let viewedUser: string | undefined;

/** Dispatches `failover` when the active node changes, and `expired` when the server rejects the session. */
export const connection = new EventTarget();

export function connect(session: { token: string; nodes: string[] }) {
  token = session.token;
  nodes = session.nodes.length > 0 ? session.nodes : [location.origin];
  active = nodes[0] ?? location.origin;
}

/** Narrows all requests, except those about the login itself, to what this user may read. */
export const readAs = (email: string | undefined) => void (viewedUser = email);

/** The base URL of the node that currently receives the requests. */
export const activeNode = () => active;

export const authorization = (): Record<string, string> => (token ? { authorization: `Bearer ${token}` } : {});

/** Moves on to the next node if `node` is the active one. */
export function leaveNode(node: string) {
  if (node !== active || nodes.length < 2) return;
  active = nodes[(nodes.indexOf(node) + 1) % nodes.length] ?? node;
  connection.dispatchEvent(new Event("failover"));
}

/** Random hexadecimal digits. Unlike `crypto.randomUUID`, this also works on a page served over plain HTTP. */
export const randomHex = (bytes: number) =>
  Array.from(crypto.getRandomValues(new Uint8Array(bytes)), (byte) => byte.toString(16).padStart(2, "0")).join("");

export interface SendOptions {
  method?: string;
  body?: unknown;
  /** `If-Match` or `If-None-Match`. */
  condition?: Record<string, string>;
  /** The response is a file, which may take longer. */
  slow?: boolean;
  /** The user's password, for a change that grants access. */
  password?: string;
  /** Encrypts a tenant's archive. */
  passphrase?: string;
}

function prepare(url: string, { method = "GET", body, condition, password, passphrase }: SendOptions): RequestInit {
  const headers = new Headers({ ...authorization(), ...condition });
  if (viewedUser && url !== "/v1/session") headers.set("x-tandem-view-as", viewedUser);
  if (password) headers.set("x-tandem-password", encodePassword(password));
  // A header holds bytes, which the server reads as UTF-8.
  if (passphrase) headers.set("x-tandem-passphrase", String.fromCharCode(...new TextEncoder().encode(passphrase)));
  const file = body instanceof Blob ? body : undefined;
  if (file) headers.set("content-type", file.type || "application/octet-stream");
  else if (body !== undefined) headers.set("content-type", "application/json");
  // The key makes a write take effect once, even if it reaches several nodes.
  if (method !== "GET") headers.set("idempotency-key", randomHex(16));
  return { method, headers, body: file ?? JSON.stringify(body) };
}

/** Tries each node once. Throws an `ApiError` unless the response is a success. */
export async function send(url: string, options: SendOptions = {}): Promise<Response> {
  const init = prepare(url, options);
  for (let left = nodes.length; left > 0; left -= 1) {
    const node = active;
    const isSlowRoute = CREDENTIALS.test(url) || MAILING.test(url);
    const isSlow = options.slow || isSlowRoute || options.body instanceof Blob || left === 1;
    const signal = WHOLE_TENANT.test(url) ? null : AbortSignal.timeout(isSlow ? LONG_TIMEOUT_MS : TIMEOUT_MS);
    const response = await fetch(node + url, { ...init, signal }).catch(() => leaveNode(node));
    if (!response) continue;
    if (response.ok) return response;
    const error = await toApiError(response);
    if (needsPassword(error) && !options.password) {
      return withPassword((password) => send(url, { ...options, password }), error);
    }
    const isLogin = url.startsWith("/v1/session/");
    if (response.status === 401 && token && !isLogin) connection.dispatchEvent(new Event("expired"));
    throw error;
  }
  throw new ApiError(0, t("The server does not respond. Check your connection and try again"));
}
