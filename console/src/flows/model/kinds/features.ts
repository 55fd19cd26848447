// The steps behind feature codes: they act for the extension that calls.

import { Ear, Inbox, Settings2 } from "lucide-react";
import type { Schemas } from "../../../api";
import { t } from "../../../i18n";
import { own, type Step } from "../flow";
import { DONE, DONE_OR_FAILED, type Kind, text, type Values } from "../kind";

type Setting = Schemas["Setting"];
type Condition = Schemas["Forwarded"];

const SETTINGS = {
  do_not_disturb: t("Toggle do not disturb"),
  call_waiting: t("Toggle call waiting"),
  anonymous: t("Toggle anonymous call rejection"),
  log_in: t("Log in to or out of queues"),
  pause: t("Pause or resume in queues"),
  forward: t("Set call forwarding"),
  wake_up: t("Set a wake-up call"),
  refuse: t("Block or unblock a caller"),
  speed_dial: t("Set a speed dial"),
  night_mode: t("Toggle a night mode"),
};
const CONDITIONS: Record<Condition, string> = {
  always: t("Always"),
  busy: t("When busy"),
  no_answer: t("On no answer"),
  unreachable: t("When unreachable"),
};

function readSetting({ set }: Step): Values {
  if (!set || typeof set === "string") return { setting: set };
  if ("forward" in set) return { setting: "forward", ...set.forward };
  if ("speed_dial" in set) return { setting: "speed_dial", ...set.speed_dial };
  if ("night_mode" in set) return { setting: "night_mode", mode: set.night_mode };
  if ("wake_up" in set) return { setting: "wake_up", time: set.wake_up };
  return "refuse" in set ? { setting: "refuse", caller: set.refuse } : {};
}

function writeSetting({ setting, when, to, key, time, caller, mode }: Values): Setting {
  if (setting === "forward") return { forward: { when: (when ?? "always") as Condition, to: text(to) } };
  if (setting === "speed_dial") return { speed_dial: { key: text(key), to: text(to) } };
  if (setting === "night_mode") return { night_mode: text(mode) };
  if (setting === "wake_up") return { wake_up: text(time) };
  return setting === "refuse" ? { refuse: text(caller) } : (setting as Setting);
}

const is = (name: keyof typeof SETTINGS) => (values: Values) => values.setting === name;

export const set: Kind = {
  key: "set",
  label: t("Change a setting"),
  name: "setting",
  help: t("Changes a setting of the calling extension, as a feature code does."),
  icon: Settings2,
  initial: { set: "do_not_disturb" },
  fields: [
    { key: "setting", label: t("Setting"), type: "choice", options: SETTINGS },
    { key: "when", label: t("Condition"), type: "choice", options: CONDITIONS, when: is("forward") },
    {
      key: "to",
      label: t("Forward to"),
      help: t("A number, or the word voicemail. If empty, the step cancels the forwarding."),
      type: "text",
      isPhone: true,
      when: is("forward"),
    },
    {
      key: "time",
      label: t("Time"),
      help: t("If empty, the step cancels the call."),
      type: "time",
      when: is("wake_up"),
    },
    {
      key: "mode",
      label: t("Night mode"),
      type: "nightMode",
      required: t("Choose a night mode."),
      when: is("night_mode"),
    },
    { key: "caller", label: t("Caller's number"), type: "text", when: is("refuse") },
    { key: "key", label: t("Speed dial key"), help: t("One or two digits."), type: "text", when: is("speed_dial") },
    {
      key: "to",
      label: t("Number"),
      help: t("If empty, the step deletes the key."),
      type: "text",
      isPhone: true,
      when: is("speed_dial"),
    },
  ],
  outcomes: DONE_OR_FAILED,
  summary: ({ setting }) => own(SETTINGS, text(setting)) ?? "",
  read: readSetting,
  write: (values) => ({ set: writeSetting(values) }),
};

export const mailbox: Kind = {
  key: "mailbox",
  label: t("Check voicemail"),
  name: "check-voicemail",
  help: t("Plays the messages of the calling extension, new ones first."),
  icon: Inbox,
  initial: { mailbox: {} },
  fields: [
    { key: "login", label: t("Ask for a mailbox and its PIN"), type: "switch" },
    { key: "of", label: t("Only this mailbox"), type: "mailbox", when: ({ login }) => Boolean(login) },
  ],
  outcomes: DONE,
  summary: ({ login }) => (login ? t("Ask for a mailbox and its PIN") : t("The caller's own mailbox")),
};

export const supervise: Kind = {
  key: "supervise",
  label: t("Monitor a call"),
  name: "monitor",
  help: t("Lets a supervisor monitor an extension's call, and whisper or barge by DTMF."),
  icon: Ear,
  initial: { supervise: "" },
  fields: [{ key: "of", label: t("Extension"), type: "extension", required: t("Choose an extension.") }],
  outcomes: DONE,
  summary: ({ of }) => (of ? t("Extension {of}", { of: String(of) }) : ""),
  read: ({ supervise }) => ({ of: supervise }),
  write: ({ of }) => ({ supervise: text(of) }),
};
