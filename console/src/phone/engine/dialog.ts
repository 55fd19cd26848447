// Reads what a call needs from the SIP messages of a JsSIP session.

import type {
  IncomingAckEvent,
  IncomingEvent,
  OutgoingAckEvent,
  OutgoingEvent,
  ReInviteEvent,
  RTCSession,
} from "jssip/lib/RTCSession";
import type { IncomingMessage } from "jssip/lib/SIPMessage";

/** How long the browser may take to find its first ICE candidate. Without a network interface, it finds none. */
const CANDIDATE_TIMEOUT_MS = 4_000;

/** Reports the value of a `Replaces` header (RFC 3891) for the session, once its dialog exists. */
export function onDialog(session: RTCSession, report: (replaces: string) => void): void {
  const found = (message: IncomingMessage, local: "from" | "to", remote: "from" | "to"): void => {
    const tag = (side: "from" | "to"): string => message[side].getParam("tag");
    report(`${message.getHeader("call-id")};to-tag=${tag(remote)};from-tag=${tag(local)}`);
  };
  session.on("accepted", (event: IncomingEvent | OutgoingEvent) => {
    if ("response" in event && event.response) found(event.response, "from", "to");
  });
  session.on("confirmed", (event: IncomingAckEvent | OutgoingAckEvent) => {
    if ("ack" in event && event.ack) found(event.ack, "to", "from");
  });
}

/** Reports the connected party (RFC 3325) after the answer, a transfer or a pickup. */
export function onParty(session: RTCSession, report: (party: { name: string; number: string }) => void): void {
  const read = (message: IncomingMessage): void => {
    const match = /^\s*"?(.*?)"?\s*<sips?:([^@;>]+)@/.exec(message.getHeader("P-Asserted-Identity") ?? "");
    if (match?.[2]) report({ name: match[1]?.replace(/\\(.)/g, "$1") ?? "", number: match[2] });
  };
  session.on("accepted", (event: IncomingEvent | OutgoingEvent) => {
    if ("response" in event && event.response) read(event.response);
  });
  session.on("reinvite", ({ request }: ReInviteEvent) => read(request));
  session.on("update", ({ request }: ReInviteEvent) => read(request));
}

/** Sends the SDP with the first ICE candidate, which is enough for an ICE-lite server, or reports that none came. */
export function awaitFirstCandidate(session: RTCSession, onNone: () => void): void {
  let timeout: ReturnType<typeof setTimeout> | undefined;
  session.on("connecting", () => {
    timeout = setTimeout(() => session.isEnded() || onNone(), CANDIDATE_TIMEOUT_MS);
  });
  session.on("icecandidate", ({ ready }) => {
    clearTimeout(timeout);
    ready();
  });
}
