// Explains SIP failures and microphone errors to the user.

import type { EndEvent } from "jssip/lib/RTCSession";
import { t } from "../../i18n";

const BUSY = t("The line is busy.");
const NO_SUCH_NUMBER = t("This number does not exist, or no carrier serves it.");
const NO_RESPONSE = t("The other side did not respond.");
const NO_CODEC = t("The other phone has no audio codec in common with this browser.");
export const LOGIN_REFUSED = t("The server refused the phone's login. Log out, and log in again.");
export const NOT_CONNECTED = t("The phone is not connected to the server. Try again when it shows Ready.");
export const INVALID_NUMBER = t("This is not a valid phone number.");
export const NEEDS_HTTPS = t("The phone needs HTTPS, because browsers allow the microphone only on secure pages.");
export const NO_NETWORK = t(
  "The browser found no network interface for audio. Connect this computer to a network, and try again.",
);

const BY_STATUS: Record<number, string> = {
  401: LOGIN_REFUSED,
  402: t("The account has too little credit, or has reached its spending limit."),
  403: t("Calls to this number are not allowed for your extension or account, or have no price."),
  404: NO_SUCH_NUMBER,
  407: LOGIN_REFUSED,
  408: NO_RESPONSE,
  410: t("This number is no longer in service."),
  415: NO_CODEC,
  480: t("Nobody answered, or the phone is offline."),
  484: t("The number is incomplete."),
  486: BUSY,
  487: t("The call was cancelled before it was answered."),
  488: NO_CODEC,
  503: t("No line or carrier is available. Try again in a moment."),
  504: NO_RESPONSE,
  600: BUSY,
  603: t("The call was declined."),
  604: NO_SUCH_NUMBER,
  606: NO_CODEC,
};

/** JsSIP's causes for a call that ends without a SIP status. Causes that are not listed need no message. */
const BY_CAUSE: Record<string, string> = {
  "Connection Error": t("The connection to the server was lost."),
  "Request Timeout": t("The server did not respond."),
  "RTP Timeout": t("The call ended because no audio arrived. A firewall may be blocking UDP."),
  "No ACK": t("The server did not confirm the call."),
  "Dialog Error": t("The server no longer has this call."),
  "WebRTC Error": t("The browser could not set up the audio."),
  "Bad Media Description": t("The browser could not set up the audio."),
  "Internal Error": t("The browser could not set up the call."),
};

export const describeStatus = (status: number): string =>
  `${BY_STATUS[status] ?? t("The call could not be completed.")} (SIP ${status})`;

export const statusOf = ({ message }: EndEvent): number =>
  message instanceof Object && "status_code" in message ? message.status_code : 0;

/** The `Reason` header (RFC 3326) of the BYE or CANCEL that ended a call. */
const reasonOf = ({ message }: EndEvent): string => (message instanceof Object && message.getHeader("Reason")) || "";

/** Why a call ended, or undefined if a party simply hung up. */
export function describeEnd(event: EndEvent): string | undefined {
  const status = statusOf(event);
  if (status >= 300) return describeStatus(status);
  const text = /^Q\.850.*text="(.+)"/.exec(reasonOf(event))?.[1];
  return text && event.cause === "Terminated"
    ? t("The server ended the call: {text}.", { text })
    : BY_CAUSE[event.cause];
}

export function describeMicrophoneError(error: unknown): string {
  switch (error instanceof Error ? error.name : "") {
    case "NotAllowedError":
      return t("The microphone is blocked. Allow it for this site in the browser's address bar, and try again.");
    case "NotFoundError":
      return t("No microphone was found. Connect one, and try again.");
    default:
      return t("The microphone could not be opened. Another program may be using it.");
  }
}
