// Starting points for a new call flow. Values such as extensions are left for the forms to ask.

import { t } from "../../i18n";
import type { Flow } from "./flow";

export interface Template extends Omit<Flow, "name"> {
  label: string;
  help: string;
}

export const TEMPLATES: Template[] = [
  {
    label: t("IVR with business hours"),
    help: t("A menu and a ring group while you are open, and voicemail otherwise."),
    start: "hours",
    steps: {
      hours: { schedule: { open: ["Mon-Fri 09:00-17:00"] }, then: { open: "menu", closed: "voicemail" } },
      menu: {
        menu: { prompt: "welcome" },
        then: { "1": "ring-group", "2": "voicemail", timeout: "ring-group", invalid: "ring-group" },
      },
      "ring-group": { dial: { ring: "20s" }, then: { no_answer: "voicemail" } },
      voicemail: { voicemail: {} },
    },
  },
  {
    label: t("Ring group with voicemail"),
    help: t("Rings a team, and takes a message if nobody answers."),
    start: "ring-group",
    steps: {
      "ring-group": { dial: { ring: "20s" }, then: { no_answer: "voicemail" } },
      voicemail: { voicemail: {} },
    },
  },
  {
    label: t("Support queue"),
    help: t("A queue during business hours, with voicemail for overflow."),
    start: "hours",
    steps: {
      hours: { schedule: { open: ["Mon-Fri 09:00-17:00"] }, then: { open: "queue", closed: "voicemail" } },
      queue: { queue: "", then: { timeout: "voicemail", full: "voicemail" } },
      voicemail: { voicemail: {} },
    },
  },
  {
    label: t("Self-service lookup"),
    help: t("Asks for a number, looks it up by webhook, and reads out the answer."),
    start: "ask",
    steps: {
      ask: { collect: { prompt: "enter-number", as: "number" }, then: { done: "lookup", timeout: "sorry" } },
      lookup: { http: { sends: ["number"], returns: ["answer"] }, then: { done: "read-out", failed: "sorry" } },
      "read-out": { say: { text: "the-answer-is {answer:number}" }, then: { failed: "sorry" } },
      sorry: { play: { prompt: "not-available" } },
    },
  },
  {
    label: t("Voice agent"),
    help: t("A bot answers, and a ring group takes the call if the bot fails."),
    start: "agent",
    steps: {
      agent: { stream: {}, then: { failed: "ring-group" } },
      "ring-group": { dial: { ring: "20s" } },
    },
  },
  { label: t("Blank"), help: t("An empty canvas."), start: "", steps: {} },
];
