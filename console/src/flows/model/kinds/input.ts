// The steps that play audio to the caller or read DTMF.

import { BookUser, Grid3x3, Hash, Music, Speech, Volume2 } from "lucide-react";
import { t } from "../../../i18n";
import { describeDuration } from "../duration";
import { DONE, DONE_OR_FAILED, type Field, type Kind, text } from "../kind";
import { describeSpeech } from "../speech";

export const VARIABLE = {
  pattern: /^[a-z0-9_]{1,32}$/,
  hint: t("A variable name has 1 to 32 lowercase letters, digits and underscores."),
};

const GREETING: Field = { key: "prompt", label: t("Greeting"), type: "greeting", required: t("Choose a greeting.") };
const TIMEOUT: Field = { key: "timeout", label: t("Wait for input"), type: "duration", min: "1s", max: "60s" };
const RETRIES: Field[] = [
  { ...TIMEOUT, fallback: "5s" },
  { key: "tries", label: t("Tries"), type: "integer", min: 1, max: 10, fallback: 3 },
];
const NO_INPUT = { timeout: t("No input"), invalid: t("Invalid") };
const UNANSWERED = { no_answer: t("Extension unanswered") };

export const menu: Kind = {
  key: "menu",
  label: t("IVR menu"),
  name: "menu",
  help: t("Plays a greeting and routes the call by the key that the caller presses."),
  icon: Grid3x3,
  initial: { menu: {}, then: { "1": "" } },
  fields: [
    GREETING,
    {
      key: "direct_dial",
      label: t("Callers can dial an extension"),
      help: t("Without a next step for an unanswered extension, the menu plays again."),
      type: "switch",
    },
    ...RETRIES,
    {
      key: "digits",
      label: t("Maximum digits"),
      help: t("If empty, the length of the longest choice."),
      type: "integer",
      min: 1,
      max: 4_294_967_295,
    },
    {
      key: "secret",
      label: t("The choices are PINs"),
      help: t("Waits for # or the timeout, and then compares the whole entry."),
      type: "switch",
    },
  ],
  outcomes: { ...NO_INPUT, ...UNANSWERED },
  impossible: (values) => (values.direct_dial ? [] : ["no_answer"]),
  custom: {
    label: t("New choice"),
    placeholder: t("Key, such as 2"),
    pattern: /^[0-9*#]+$/,
    hint: t("A choice consists of digits, * and #."),
    isDtmf: true,
  },
  summary: ({ prompt }) => text(prompt),
};

export const directory: Kind = {
  key: "directory",
  label: t("Dial by name"),
  name: "directory",
  help: t("Callers find a person by the first letters of a first or last name."),
  icon: BookUser,
  initial: { directory: {} },
  fields: [{ key: "prompt", label: t("Greeting"), type: "greeting", fallback: "directory-enter" }, ...RETRIES],
  outcomes: { operator: t("Press {key}", { key: "0" }), ...NO_INPUT, ...UNANSWERED },
  summary: ({ prompt }) => text(prompt) || "directory-enter",
};

export const play: Kind = {
  key: "play",
  label: t("Play greeting"),
  name: "greeting",
  help: t("Plays a greeting or an announcement to its end."),
  icon: Volume2,
  initial: { play: {} },
  fields: [GREETING],
  outcomes: DONE,
  summary: ({ prompt }) => text(prompt),
};

export const collect: Kind = {
  key: "collect",
  label: t("Collect digits"),
  name: "digits",
  help: t("Stores the caller's DTMF digits in a variable. # ends the input, and * restarts it."),
  icon: Hash,
  initial: { collect: { prompt: "enter-number", as: "number" } },
  fields: [
    GREETING,
    { key: "as", label: t("Store in variable"), type: "text", ...VARIABLE, required: t("Name the variable.") },
    { key: "least", label: t("Minimum digits"), type: "integer", min: 1, max: 40, fallback: 1 },
    { key: "most", label: t("Maximum digits"), type: "integer", min: 1, max: 40, fallback: 20 },
    ...RETRIES,
  ],
  outcomes: { ...DONE, ...NO_INPUT },
  fallbacks: { invalid: "timeout" },
  summary: (values) => (values.as ? t("Into variable {as}", { as: String(values.as) }) : ""),
};

export const say: Kind = {
  key: "say",
  label: t("Say a value"),
  name: "say",
  help: t("Speaks a text, or recorded prompts, with variables such as a number from a webhook."),
  icon: Speech,
  initial: { say: {} },
  fields: [
    { key: "text", label: t("What to say"), type: "speech" },
    {
      key: "speak",
      label: t("Text to speech"),
      type: "sentence",
      help: t("Replaces the prompts above, which then play only if the speech service fails."),
    },
  ],
  outcomes: DONE_OR_FAILED,
  summary: (values) => text(values.speak) || describeSpeech(text(values.text)),
};

export const hold: Kind = {
  key: "hold",
  label: t("Music on hold"),
  name: "hold",
  help: t("Plays music for a fixed time."),
  icon: Music,
  initial: { hold: {} },
  fields: [
    { key: "music", label: t("Music"), type: "greeting", fallback: "hold-music" },
    { key: "for", label: t("Duration"), type: "duration", min: "1s", max: "1h", fallback: "2m" },
  ],
  outcomes: DONE,
  summary: (values) => t("For {for}", { for: describeDuration(text(values.for) || "2m") }),
};
