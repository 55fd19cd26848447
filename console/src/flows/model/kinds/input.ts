// The steps that play audio to the caller or read DTMF.

import { Grid3x3, Hash, Music, Speech, Volume2 } from "lucide-react";
import { describeDuration } from "../duration";
import { DONE, DONE_OR_FAILED, type Field, type Kind, text } from "../kind";
import { describeSpeech } from "../speech";

export const VARIABLE = {
  pattern: /^[a-z0-9_]{1,32}$/,
  hint: "A variable name has 1 to 32 lowercase letters, digits and underscores.",
};

const GREETING: Field = { key: "prompt", label: "Greeting", type: "greeting", required: "Choose a greeting." };
const TIMEOUT: Field = { key: "timeout", label: "Wait for input", type: "duration", min: "1s", max: "60s" };
const RETRIES: Field[] = [
  { ...TIMEOUT, fallback: "5s" },
  { key: "tries", label: "Tries", type: "integer", min: 1, max: 10, fallback: 3 },
];
const NO_INPUT = { timeout: "No input", invalid: "Invalid" };

export const menu: Kind = {
  key: "menu",
  label: "IVR menu",
  name: "menu",
  help: "Plays a greeting and routes the call by the key that the caller presses.",
  icon: Grid3x3,
  initial: { menu: {}, then: { "1": "" } },
  fields: [
    GREETING,
    ...RETRIES,
    {
      key: "digits",
      label: "Maximum digits",
      help: "If empty, the length of the longest choice.",
      type: "integer",
      min: 1,
      max: 4_294_967_295,
    },
    {
      key: "secret",
      label: "The choices are PINs",
      help: "Waits for # or the timeout, and then compares the whole entry.",
      type: "switch",
    },
  ],
  outcomes: NO_INPUT,
  custom: {
    label: "New choice",
    placeholder: "Key, such as 2",
    pattern: /^[0-9*#]+$/,
    hint: "A choice consists of digits, * and #.",
    isDtmf: true,
  },
  summary: ({ prompt }) => text(prompt),
};

export const play: Kind = {
  key: "play",
  label: "Play greeting",
  name: "greeting",
  help: "Plays a greeting or an announcement to its end.",
  icon: Volume2,
  initial: { play: {} },
  fields: [GREETING],
  outcomes: DONE,
  summary: ({ prompt }) => text(prompt),
};

export const collect: Kind = {
  key: "collect",
  label: "Collect digits",
  name: "digits",
  help: "Stores the caller's DTMF digits in a variable. # ends the input, and * restarts it.",
  icon: Hash,
  initial: { collect: { prompt: "enter-number", as: "number" } },
  fields: [
    GREETING,
    { key: "as", label: "Store in variable", type: "text", ...VARIABLE, required: "Name the variable." },
    { key: "least", label: "Minimum digits", type: "integer", min: 1, max: 40, fallback: 1 },
    { key: "most", label: "Maximum digits", type: "integer", min: 1, max: 40, fallback: 20 },
    ...RETRIES,
  ],
  outcomes: { ...DONE, ...NO_INPUT },
  fallbacks: { invalid: "timeout" },
  summary: (values) => (values.as ? `Into variable ${values.as}` : ""),
};

export const say: Kind = {
  key: "say",
  label: "Say a value",
  name: "say",
  help: "Speaks a text, or recorded prompts, with variables such as a number from a webhook.",
  icon: Speech,
  initial: { say: {} },
  fields: [
    { key: "text", label: "What to say", type: "speech" },
    {
      key: "speak",
      label: "Text to speech",
      type: "sentence",
      help: "Replaces the prompts above, which then play only if the speech service fails.",
    },
  ],
  outcomes: DONE_OR_FAILED,
  summary: (values) => text(values.speak) || describeSpeech(text(values.text)),
};

export const hold: Kind = {
  key: "hold",
  label: "Music on hold",
  name: "hold",
  help: "Plays music for a fixed time.",
  icon: Music,
  initial: { hold: {} },
  fields: [
    { key: "music", label: "Music", type: "greeting", fallback: "hold-music" },
    { key: "for", label: "Duration", type: "duration", min: "1s", max: "1h", fallback: "2m" },
  ],
  outcomes: DONE,
  summary: (values) => `For ${describeDuration(text(values.for) || "2m")}`,
};
