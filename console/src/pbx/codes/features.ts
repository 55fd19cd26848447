// The features that have a code, in the words of users. docs/reference/feature-codes.md describes them.

import { t, verbatim } from "../../i18n";

export interface Feature {
  name: string;
  label: string;
  /** An example of what follows the code. */
  follows?: string;
  /** How to go on after the code. */
  hint?: string;
}

const NUMBER = "102";
const TRANSFER = t("Hang up to complete the transfer, or press * to return.");

export const PRESETS = [
  { value: "tandem", label: t("Standard") },
  { value: "freepbx", label: verbatim("FreePBX") },
  { value: "fusionpbx", label: verbatim("FusionPBX") },
  { value: "3cx", label: verbatim("3CX") },
];

export const FEATURE_GROUPS: { title: string; features: Feature[] }[] = [
  {
    title: t("Calls"),
    features: [
      { name: "group_pickup", label: t("Group pickup") },
      { name: "pickup", label: t("Pick up a colleague's call"), follows: NUMBER },
      { name: "park", label: t("Park or retrieve a call"), follows: "1" },
      { name: "unpark", label: t("Retrieve a parked call"), follows: "1" },
      { name: "call_pull", label: t("Move your call here") },
      { name: "intercom", label: t("Intercom call"), follows: NUMBER },
      { name: "directory", label: t("Dial by name") },
      { name: "speed_dial", label: t("Speed dial"), follows: "1" },
      { name: "call_return", label: t("Return the last call") },
      { name: "block_last_caller", label: t("Block the last caller") },
      { name: "attended_transfer", label: t("Attended transfer during a call"), follows: `${NUMBER}#`, hint: TRANSFER },
      { name: "phone_test", label: t("Test this phone") },
    ],
  },
  {
    title: t("Outbound calls"),
    features: [
      { name: "withhold", label: t("Withhold the number for one call"), follows: "…" },
      { name: "caller_id", label: t("Choose the caller ID"), follows: "1*…" },
      { name: "account_code", label: t("Account code"), follows: "4711*…" },
    ],
  },
  {
    title: t("Voicemail"),
    features: [
      { name: "voicemail", label: t("Play your voicemail") },
      { name: "mailbox_login", label: t("Log in to a mailbox") },
      { name: "leave_voicemail", label: t("Leave a voicemail"), follows: NUMBER },
    ],
  },
  {
    title: t("Call handling"),
    features: [
      { name: "dnd", label: t("Toggle do not disturb") },
      { name: "dnd_on", label: t("Turn do not disturb on") },
      { name: "dnd_off", label: t("Turn do not disturb off") },
      { name: "forward_always", label: t("Forward all calls"), follows: NUMBER },
      { name: "forward_always_off", label: t("Stop forwarding all calls") },
      { name: "forward_busy", label: t("Forward when busy"), follows: NUMBER },
      { name: "forward_busy_off", label: t("Stop forwarding when busy") },
      { name: "forward_no_answer", label: t("Forward when unanswered"), follows: NUMBER },
      { name: "forward_no_answer_off", label: t("Stop forwarding when unanswered") },
      { name: "forward_unreachable", label: t("Forward when no phone is online"), follows: NUMBER },
      { name: "call_waiting", label: t("Toggle call waiting") },
      { name: "call_waiting_on", label: t("Turn call waiting on") },
      { name: "call_waiting_off", label: t("Turn call waiting off") },
      { name: "reject", label: t("Reject anonymous calls") },
      { name: "wake_up", label: t("Wake-up call"), follows: "0730" },
      { name: "hot_desk", label: t("Log in at this phone"), follows: NUMBER },
      { name: "hot_desk_logout", label: t("Log out of this phone") },
    ],
  },
  {
    title: t("Queues and ring groups"),
    features: [
      { name: "queue_pause", label: t("Pause or resume in queues") },
      { name: "queue_toggle", label: t("Log in to or out of queues") },
      { name: "queue_login", label: t("Log in to queues") },
      { name: "queue_logout", label: t("Log out of queues") },
      { name: "ring_group", label: t("Log in to or out of ring groups") },
      { name: "monitor", label: t("Monitor an agent's call"), follows: NUMBER },
    ],
  },
];
