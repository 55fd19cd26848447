// The standard reason phrases of final SIP responses (RFC 3261 section 21, RFC 8197, RFC 8688).

import { t, verbatim } from "../i18n";

const PHRASES: Record<number, string> = verbatim({
  200: "OK",
  301: "Moved Permanently",
  302: "Moved Temporarily",
  400: "Bad Request",
  401: "Unauthorized",
  402: "Payment Required",
  403: "Forbidden",
  404: "Not Found",
  407: "Proxy Authentication Required",
  408: "Request Timeout",
  410: "Gone",
  415: "Unsupported Media Type",
  480: "Temporarily Unavailable",
  482: "Loop Detected",
  483: "Too Many Hops",
  484: "Address Incomplete",
  485: "Ambiguous",
  486: "Busy Here",
  487: "Request Terminated",
  488: "Not Acceptable Here",
  500: "Server Internal Error",
  501: "Not Implemented",
  502: "Bad Gateway",
  503: "Service Unavailable",
  504: "Server Time-out",
  600: "Busy Everywhere",
  603: "Decline",
  604: "Does Not Exist Anywhere",
  606: "Not Acceptable",
  607: "Unwanted",
  608: "Rejected",
});

/** For example "503 Service Unavailable". */
export const sipStatus = (code: number) => `${code} ${PHRASES[code] ?? ""}`.trim();

/** What a carrier's refusal usually means, where the hangup cause alone would mislead. */
export function carrierAdvice(code: number): string | undefined {
  if ([401, 403, 407].includes(code)) {
    return t(
      "The carrier did not accept the trunk's credentials, source address or caller ID, or bars this " + "destination.",
    );
  }
  if (code === 402) return t("The provider's account at the carrier probably has no credit.");
  if ([404, 484, 604].includes(code)) {
    return t(
      "The number may not exist. If all numbers fail, the trunk sends them in a format that the " + "carrier rejects.",
    );
  }
  if (code === 408)
    return t("The carrier did not respond in time. Its address may be wrong, or a firewall may block it.");
  if (code >= 500 && code < 600) {
    return t("The fault is on the carrier's side. If it persists, send the carrier this call's SIP messages.");
  }
  return undefined;
}
