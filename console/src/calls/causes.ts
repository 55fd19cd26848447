// Hangup causes in words. docs/reference/cdrs.md defines them.

/** The page where the reader can remove the cause. */
export type Remedy = "account" | "settings" | "registrations" | "route" | "trunks" | "cluster";

export interface Cause {
  label: string;
  /** `ordinary` is what people do with calls; `failure` is something that an administrator may have to fix. */
  tone: "ordinary" | "failure";
  meaning: string;
  advice?: string;
  remedy?: Remedy;
}

const ordinary = (label: string, meaning: string, advice?: string): Cause => ({
  label,
  tone: "ordinary",
  meaning,
  advice,
});
const failure = (label: string, meaning: string, advice: string, remedy?: Remedy): Cause => ({
  label,
  tone: "failure",
  meaning,
  advice,
  remedy,
});

export const CAUSES: Record<string, Cause> = {
  normal_clearing: ordinary("Completed", "The call was answered, and one of the parties hung up."),
  cancelled: ordinary("Caller hung up", "The caller hung up before anybody answered."),
  answered_elsewhere: ordinary("Answered elsewhere", "Another phone answered the call first."),
  busy: ordinary(
    "Busy",
    "The destination was busy.",
    "An extension is also busy while do not disturb is on, and a queue while it is full.",
  ),
  declined: ordinary("Declined", "The destination rejected the call, or blocks this caller."),
  no_answer: ordinary("No answer", "Nobody answered before the ring timeout."),
  admin_hangup: ordinary("Ended by an administrator", "An administrator or a supervisor ended the call."),
  not_registered: failure(
    "Phone not registered",
    "The called extension had no registered phone.",
    "Check that the phone is online, and whether its registration is refused.",
    "registrations",
  ),
  unknown_number: failure(
    "Unknown number",
    "The number does not exist, or no carrier has a route and a rate for it.",
    "Check the number. The route tester shows how the dial rules read it and which carriers take it.",
    "route",
  ),
  unreachable: failure(
    "Unreachable",
    "The phone or carrier could not be reached, or stopped responding.",
    "Check the network connection of the destination, and call again.",
    "route",
  ),
  failed: failure(
    "Destination error",
    "The destination responded with an error.",
    "Call again. If the error persists, report its SIP code to whoever runs the destination.",
  ),
  limit_reached: failure(
    "Call limit reached",
    "The customer, the extension or all trunks had reached a limit on calls.",
    "Check the limits on concurrent calls and calls per second, and the channels of the trunks.",
    "settings",
  ),
  forbidden: failure(
    "Not permitted",
    "The destination refused the call, or the plan lacks a feature that the call needs.",
    "Check the plan and the caller ID. For an outbound call, also check the credentials of the trunk.",
    "route",
  ),
  media_not_acceptable: failure(
    "No common codec",
    "The parties had no codec or media type in common.",
    "Enable PCMA or PCMU on both sides, and check that they agree on SRTP.",
  ),
  no_media: failure(
    "No audio",
    "The call was ended because no audio arrived.",
    "Check that no firewall or NAT blocks RTP, and whether the phone lost its network.",
  ),
  max_duration: failure(
    "Maximum duration",
    "The call reached the maximum call duration.",
    "Check whether a phone was left off the hook.",
  ),
  session_expired: failure(
    "Session expired",
    "A party did not refresh the SIP session.",
    "Check the network connection of both parties.",
  ),
  node_shutdown: failure(
    "Server shut down",
    "The server was shutting down or draining.",
    "Call again: another server takes the call.",
    "cluster",
  ),
  node_lost: failure(
    "Server failed",
    "The server that handled the call failed, and no other server could take the call over.",
    "Call again.",
    "cluster",
  ),
  internal: failure(
    "Internal error",
    "The server had an internal error, or was at its call capacity.",
    "Call again. The server's log has the details.",
    "cluster",
  ),
  no_credit: failure(
    "No credit",
    "The account had too little credit for the call.",
    "The account needs a top-up or a higher credit limit.",
    "account",
  ),
  account_suspended: failure(
    "Account suspended",
    "The account was restricted, suspended or terminated, by staff or because of an overdue invoice.",
    "Pay the overdue invoices, or ask the provider to resume the account.",
    "account",
  ),
  phone_denied: failure(
    "Phone denied",
    "The model or firmware of the caller's phone is on the provider's deny list.",
    "Update the phone's firmware, or replace the phone.",
    "registrations",
  ),
  no_rate: failure(
    "No rate",
    "The customer's rate deck has no rate for this number.",
    "The rate deck needs a rate for a prefix of the number.",
    "route",
  ),
  spend_limit: failure(
    "Spend limit reached",
    "A daily or monthly spend limit was reached, or forwarded calls exceeded a fraud threshold.",
    "Calls work again in the next period, or when the limit is raised.",
    "settings",
  ),
  class_not_allowed: failure(
    "Destination barred",
    "The customer or the extension may not call this class of number, such as premium-rate numbers.",
    "If the call is legitimate, the class must be allowed for both the customer and the extension.",
    "settings",
  ),
  extension_blocked: failure(
    "Blocked for fraud",
    "Fraud detection had blocked the outbound calls of this extension.",
    "Change the extension's SIP password, check its call forwarding, and then unblock it.",
    "account",
  ),
  below_cost: failure(
    "Below cost",
    "Every carrier for this number costs more than the customer pays.",
    "The rate must be raised, or the rate deck must allow calls below cost.",
    "route",
  ),
};

/** A newer node may report a cause that this table lacks. */
export function causeOf(name: string): Cause {
  const words = name.replaceAll("_", " ");
  return CAUSES[name] ?? ordinary(words.charAt(0).toUpperCase() + words.slice(1), `The call ended: ${words}.`);
}

export const CAUSE_OPTIONS = Object.entries(CAUSES)
  .map(([value, { label }]) => ({ value, label }))
  .sort((a, b) => a.label.localeCompare(b.label));
