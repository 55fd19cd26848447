// The steps that connect the caller to somebody.

import { Headset, PhoneCall, PhoneForwarded, Smartphone, Users } from "lucide-react";
import { type Field, type Kind, list, text } from "../kind";

const UNANSWERED = {
  outcomes: { no_answer: "No answer", busy: "Busy", declined: "Declined", unreachable: "Unreachable" },
  fallbacks: { busy: "no_answer", declined: "no_answer", unreachable: "no_answer" },
};
const DIALABLE = {
  pattern: /^\+?[0-9*]{1,20}$/,
  hint: "A number has up to 20 digits without spaces, such as 101 or +442079460000.",
  placeholder: "101 or +442079460000",
};
const RING: Field = { key: "ring", label: "Ring time", type: "duration", min: "1s", max: "10m", fallback: "60s" };

export const dial: Kind = {
  key: "dial",
  label: "Ring group",
  name: "ring-group",
  help: "Rings up to ten extensions. The first to answer gets the call.",
  icon: PhoneCall,
  initial: { dial: { ring: "20s" } },
  fields: [
    { key: "to", label: "Extensions", type: "extensions", most: 10, required: "Choose at least one extension." },
    {
      key: "strategy",
      label: "Ring strategy",
      type: "choice",
      options: { together: "All at once", sequence: "One after another", staggered: "Staggered" },
    },
    {
      key: "delay",
      label: "Delay between extensions",
      type: "duration",
      min: "1s",
      max: "2m",
      required: "Enter a delay.",
      when: ({ strategy }) => strategy === "staggered",
    },
    RING,
    { key: "ignore_forwarding", label: "Ignore call forwarding", type: "switch" },
  ],
  ...UNANSWERED,
  summary: ({ to }) => list(to).join(", "),
  read: ({ dial }) => {
    const isStaggered = typeof dial?.delay === "string";
    return { ...dial, strategy: dial?.in_turn ? "sequence" : isStaggered ? "staggered" : "together" };
  },
  write: ({ strategy, delay, ...rest }) => ({
    dial: {
      ...rest,
      in_turn: strategy === "sequence" || undefined,
      delay: strategy === "staggered" ? text(delay ?? "5s") : undefined,
    },
  }),
};

export const queue: Kind = {
  key: "queue",
  label: "Queue",
  name: "queue",
  help: "Puts the caller in a queue until an agent answers.",
  icon: Headset,
  initial: { queue: "" },
  fields: [
    { key: "name", label: "Queue", type: "queue", required: "Choose a queue." },
    { key: "skill", label: "Required skill", help: "If empty, any agent can take the call.", type: "text" },
    {
      key: "level",
      label: "Minimum skill level",
      type: "integer",
      min: 0,
      max: 4_294_967_295,
      fallback: 0,
      when: ({ skill }) => Boolean(skill),
    },
  ],
  outcomes: { timeout: "Timeout", full: "Full", called_back: "Callback" },
  custom: {
    label: "New exit key",
    placeholder: "Key, such as 9",
    pattern: /^[0-9*#]$/,
    hint: "An exit key is one digit, * or #.",
    isDtmf: true,
  },
  summary: ({ name, skill }) => (skill ? `${name}, skill ${skill}` : text(name)),
  read: ({ queue }) => (typeof queue === "string" ? { name: queue } : { ...queue }),
  write: ({ name, skill, ...rest }) => ({
    queue: skill ? { ...rest, name: text(name), skill: text(skill) } : text(name),
  }),
};

export const transfer: Kind = {
  key: "transfer",
  label: "Transfer",
  name: "transfer",
  help: "Transfers the caller to an extension, the number of another call flow, or a PSTN number.",
  icon: PhoneForwarded,
  initial: { transfer: {} },
  fields: [{ key: "to", label: "Destination", type: "text", ...DIALABLE, required: "Enter a number." }],
  ...UNANSWERED,
  summary: ({ to }) => (to ? `To ${to}` : ""),
};

export const follow: Kind = {
  key: "follow",
  label: "Follow-me",
  name: "follow-me",
  help: "Records the caller's name and rings several numbers. The callee presses 1 to accept the call.",
  icon: Smartphone,
  initial: { follow: { ring: "30s" } },
  fields: [{ key: "to", label: "Numbers", type: "tags", ...DIALABLE, most: 10, required: "Enter a number." }, RING],
  ...UNANSWERED,
  summary: ({ to }) => list(to).join(", "),
};

export const room: Kind = {
  key: "room",
  label: "Conference",
  name: "conference",
  help: "Joins a conference, after asking for its PIN if it has one.",
  icon: Users,
  initial: { room: "" },
  fields: [{ key: "name", label: "Conference", type: "conference", required: "Choose a conference." }],
  outcomes: { full: "Full", locked: "Locked", refused: "Wrong PIN", over: "Page ended" },
  summary: ({ name }) => text(name),
  read: ({ room }) => ({ name: room }),
  write: ({ name }) => ({ room: text(name) }),
};
