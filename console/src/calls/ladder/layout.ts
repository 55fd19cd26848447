// Arranges the SIP messages of a call as a ladder: one lane for each party, one arrow for each message.

import type { Schemas } from "../../api";
import { t } from "../../i18n";

export type SipMessage = Schemas["SipMessageView"];

export interface Lane {
  key: string;
  title: string;
  address: string;
}

export interface Arrow {
  message: SipMessage;
  /** The method of a request, or the code and reason phrase of a response. */
  label: string;
  tone: "request" | "provisional" | "success" | "failure";
  from: number;
  to: number;
  offsetMs: number;
}

const nodeKey = (node: string): string => `node:${node}`;
const startLine = ({ text }: SipMessage) => text.split(/\r?\n/, 1)[0] ?? "";
const statusOf = (message: SipMessage) => Number(/^SIP\/2\.0 (\d{3})/.exec(startLine(message))?.[1] ?? 0);
const header = ({ text }: SipMessage, names: string) =>
  new RegExp(`^(?:${names})[ \\t]*:(.*)$`, "im").exec(text)?.[1]?.trim() ?? "";
const transactionOf = (message: SipMessage) =>
  [message.remote, header(message, "Call-ID|i"), header(message, "CSeq").replace("ACK", "INVITE")].join(" ");

/** Whether `received` is a response to the request `sent`, or the ACK of the final response `sent`. */
function isReplyTo(received: SipMessage, sent: SipMessage): boolean {
  if (sent.direction !== "out" || transactionOf(sent) !== transactionOf(received)) return false;
  if (startLine(received).startsWith("ACK ")) return statusOf(sent) >= 200;
  return statusOf(received) > 0 && !statusOf(sent);
}

/** A node stamps a message after sending it, so a fast reply can come first. The sent message then moves before it. */
function inCausalOrder(messages: SipMessage[]): SipMessage[] {
  const ordered = new Map<SipMessage, SipMessage>();
  for (const message of messages) {
    const cause = message.direction === "in" ? messages.find((sent) => isReplyTo(message, sent)) : undefined;
    if (cause && !ordered.has(cause)) ordered.set(cause, { ...cause, at: message.at });
    if (!ordered.has(message)) ordered.set(message, message);
  }
  return [...ordered.values()];
}

/** The caller is on the left, then the nodes, then the parties that they called. */
function lanesOf(messages: SipMessage[], carriers?: string[], peer?: string): Lane[] {
  const nodes = new Map<string, Lane>();
  const callers = new Map<string, Lane>();
  const others = new Map<string, Lane>();
  for (const message of messages) {
    const { node, local, remote, direction } = message;
    if (!nodes.has(node)) nodes.set(node, { key: nodeKey(node), title: t("Node {node}", { node }), address: local });
    if (callers.has(remote) || others.has(remote)) continue;
    const isInvite = startLine(message).startsWith("INVITE ");
    const lane = (title: string) => ({ key: remote, title, address: remote });
    if (peer) others.set(remote, lane(peer));
    else if (isInvite && direction === "in") callers.set(remote, lane(t("Caller")));
    else others.set(remote, lane(isInvite ? (carriers ? t("Carrier") : t("Callee")) : t("Party")));
  }
  // The lanes match the trunks only if each trunk was tried at one address of its own.
  const isNamed = carriers?.length === others.size;
  const callees = [...others.values()].map((lane, index) =>
    isNamed ? { ...lane, title: t("Carrier {index}", { index: carriers[index] }) } : lane,
  );
  return [...callers.values(), ...nodes.values(), ...callees];
}

function toneOf(status: number): Arrow["tone"] {
  if (!status) return "request";
  // A digest challenge is a step of a normal call.
  if (status < 200 || status === 401 || status === 407) return "provisional";
  return status < 400 ? "success" : "failure";
}

function labelOf(message: SipMessage): string {
  const line = startLine(message);
  const label = statusOf(message) ? line.slice("SIP/2.0 ".length) : (line.split(" ", 1)[0] ?? "");
  return header(message, "Content-Type|c").includes("application/sdp") ? `${label} (SDP)` : label;
}

/**
 * `carriers` are the trunks that were tried, in order, if the call went only to carriers. `peer` is the title of all
 * other lanes than the nodes', if they are one party's.
 */
export function layOut(trace: SipMessage[], carriers?: string[], peer?: string): { lanes: Lane[]; arrows: Arrow[] } {
  const messages = inCausalOrder(trace);
  const lanes = lanesOf(messages, carriers, peer);
  const indexOf = (key: string) => lanes.findIndex((lane) => lane.key === key);
  const start = Date.parse(messages[0]?.at ?? "");
  const arrows = messages.map((message) => {
    const [node, remote] = [indexOf(nodeKey(message.node)), indexOf(message.remote)];
    const isIncoming = message.direction === "in";
    return {
      message,
      label: labelOf(message),
      tone: toneOf(statusOf(message)),
      from: isIncoming ? remote : node,
      to: isIncoming ? node : remote,
      offsetMs: Math.max(0, Date.parse(message.at) - start),
    };
  });
  return { lanes, arrows };
}
