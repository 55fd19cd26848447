// The steps behind feature codes: they act for the extension that calls.

import { Ear, Inbox, Settings2 } from "lucide-react";
import type { Schemas } from "../../../api";
import { own, type Step } from "../flow";
import { DONE, DONE_OR_FAILED, type Kind, text, type Values } from "../kind";

type Setting = Schemas["Setting"];
type Condition = Schemas["Forwarded"];

const SETTINGS = {
  do_not_disturb: "Toggle do not disturb",
  call_waiting: "Toggle call waiting",
  anonymous: "Toggle anonymous call rejection",
  log_in: "Log in to or out of queues",
  pause: "Pause or resume in queues",
  forward: "Set call forwarding",
  wake_up: "Set a wake-up call",
  refuse: "Block or unblock a caller",
  speed_dial: "Set a speed dial",
};
const CONDITIONS: Record<Condition, string> = {
  always: "Always",
  busy: "When busy",
  no_answer: "On no answer",
  unreachable: "When unreachable",
};

function readSetting({ set }: Step): Values {
  if (!set || typeof set === "string") return { setting: set };
  if ("forward" in set) return { setting: "forward", ...set.forward };
  if ("speed_dial" in set) return { setting: "speed_dial", ...set.speed_dial };
  if ("wake_up" in set) return { setting: "wake_up", time: set.wake_up };
  return "refuse" in set ? { setting: "refuse", caller: set.refuse } : {};
}

function writeSetting({ setting, when, to, key, time, caller }: Values): Setting {
  if (setting === "forward") return { forward: { when: (when ?? "always") as Condition, to: text(to) } };
  if (setting === "speed_dial") return { speed_dial: { key: text(key), to: text(to) } };
  if (setting === "wake_up") return { wake_up: text(time) };
  return setting === "refuse" ? { refuse: text(caller) } : (setting as Setting);
}

const is = (name: keyof typeof SETTINGS) => (values: Values) => values.setting === name;

export const set: Kind = {
  key: "set",
  label: "Change a setting",
  name: "setting",
  help: "Changes a setting of the calling extension, as a feature code does.",
  icon: Settings2,
  initial: { set: "do_not_disturb" },
  fields: [
    { key: "setting", label: "Setting", type: "choice", options: SETTINGS },
    { key: "when", label: "Condition", type: "choice", options: CONDITIONS, when: is("forward") },
    {
      key: "to",
      label: "Forward to",
      help: "A number, or the word voicemail. If empty, the step cancels the forwarding.",
      type: "text",
      when: is("forward"),
    },
    { key: "time", label: "Time", help: "If empty, the step cancels the call.", type: "time", when: is("wake_up") },
    { key: "caller", label: "Caller's number", type: "text", when: is("refuse") },
    { key: "key", label: "Speed dial key", help: "One or two digits.", type: "text", when: is("speed_dial") },
    { key: "to", label: "Number", help: "If empty, the step deletes the key.", type: "text", when: is("speed_dial") },
  ],
  outcomes: DONE_OR_FAILED,
  summary: ({ setting }) => own(SETTINGS, text(setting)) ?? "",
  read: readSetting,
  write: (values) => ({ set: writeSetting(values) }),
};

export const mailbox: Kind = {
  key: "mailbox",
  label: "Check voicemail",
  name: "check-voicemail",
  help: "Plays the messages of the calling extension, new ones first.",
  icon: Inbox,
  initial: { mailbox: {} },
  fields: [],
  outcomes: DONE,
  summary: () => "The caller's own mailbox",
};

export const supervise: Kind = {
  key: "supervise",
  label: "Monitor a call",
  name: "monitor",
  help: "Lets a supervisor monitor an extension's call, and whisper or barge by DTMF.",
  icon: Ear,
  initial: { supervise: "" },
  fields: [{ key: "of", label: "Extension", type: "extension", required: "Choose an extension." }],
  outcomes: DONE,
  summary: ({ of }) => (of ? `Extension ${of}` : ""),
  read: ({ supervise }) => ({ of: supervise }),
  write: ({ of }) => ({ supervise: text(of) }),
};
