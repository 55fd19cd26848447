// The steps that connect the caller to somebody.

import { Headset, PhoneCall, PhoneForwarded, Smartphone, Users } from "lucide-react";
import { t } from "../../../i18n";
import { formatPhone } from "../../../kit/format";
import { type Field, type Kind, type Values, list, text } from "../kind";

const UNANSWERED = {
  outcomes: { no_answer: t("No answer"), busy: t("Busy"), declined: t("Declined"), unreachable: t("Unreachable") },
  fallbacks: { busy: "no_answer", declined: "no_answer", unreachable: "no_answer" },
};
const DIALABLE = {
  isPhone: true,
  pattern: /^\+?[0-9*]{1,20}$/,
  hint: t("A number has up to 20 digits without spaces, such as 101 or +442079460000."),
  placeholder: t("101 or +442079460000"),
};
const RING: Field = { key: "ring", label: t("Ring time"), type: "duration", min: "1s", max: "10m", fallback: "60s" };

const ringsList = ({ ring_group, rota }: Values) => !ring_group && !rota;

export const dial: Kind = {
  key: "dial",
  label: t("Ring group"),
  name: "ring-group",
  help: t("Rings one of your ring groups, or up to ten extensions. The first to answer gets the call."),
  icon: PhoneCall,
  initial: { dial: { ring: "20s" } },
  fields: [
    {
      key: "ring_group",
      label: t("Ring group"),
      help: t("Or choose a rota or extensions below."),
      type: "ringGroup",
      when: ({ rota }) => !rota,
    },
    { key: "rota", label: t("On-call rota"), type: "rota", when: ({ ring_group }) => !ring_group },
    {
      key: "to",
      label: t("Extensions"),
      type: "extensions",
      most: 10,
      required: t("Choose at least one extension."),
      when: ringsList,
    },
    {
      key: "strategy",
      label: t("Ring strategy"),
      type: "choice",
      options: { together: t("All at once"), sequence: t("One after another"), staggered: t("Staggered") },
      when: ringsList,
    },
    {
      key: "delay",
      label: t("Delay between extensions"),
      type: "duration",
      min: "1s",
      max: "2m",
      required: t("Enter a delay."),
      when: ({ strategy }) => strategy === "staggered",
    },
    { ...RING, when: ringsList },
    { key: "ignore_forwarding", label: t("Ignore call forwarding"), type: "switch", when: ringsList },
  ],
  ...UNANSWERED,
  summary: ({ to, ring_group, rota }) => text(ring_group) || text(rota) || list(to).map(formatPhone).join(", "),
  read: ({ dial }) => {
    const isStaggered = typeof dial?.delay === "string";
    return { ...dial, strategy: dial?.in_turn ? "sequence" : isStaggered ? "staggered" : "together" };
  },
  write: ({ strategy, delay, ring_group, rota, ...rest }) => {
    if (ring_group) return { dial: { ring_group: text(ring_group) } };
    if (rota) return { dial: { rota: text(rota) } };
    const stagger = strategy === "staggered" ? text(delay ?? "5s") : undefined;
    return { dial: { ...rest, in_turn: strategy === "sequence" || undefined, delay: stagger } };
  },
};

export const queue: Kind = {
  key: "queue",
  label: t("Queue"),
  name: "queue",
  help: t("Puts the caller in a queue until an agent answers."),
  icon: Headset,
  initial: { queue: "" },
  fields: [
    { key: "name", label: t("Queue"), type: "queue", required: t("Choose a queue.") },
    { key: "skill", label: t("Required skill"), help: t("If empty, any agent can take the call."), type: "text" },
    {
      key: "level",
      label: t("Minimum skill level"),
      type: "integer",
      min: 0,
      max: 4_294_967_295,
      fallback: 0,
      when: ({ skill }) => Boolean(skill),
    },
    {
      key: "priority",
      label: t("Priority"),
      help: t("The caller goes ahead of callers with a lower priority."),
      type: "integer",
      min: 0,
      max: 9,
      fallback: 0,
    },
  ],
  outcomes: { timeout: t("Timeout"), full: t("Full"), unstaffed: t("No agents"), called_back: t("Callback") },
  unconnected: (outcome) => (outcome === "called_back" ? undefined : t("As set in the queue")),
  custom: {
    label: t("New exit key"),
    placeholder: t("Key, such as 9"),
    pattern: /^[0-9*#]$/,
    hint: t("An exit key is one digit, * or #."),
    isDtmf: true,
  },
  summary: ({ name, skill }) =>
    skill ? t("{name}, skill {skill}", { name: String(name), skill: String(skill) }) : text(name),
  read: ({ queue }) => (typeof queue === "string" ? { name: queue } : { ...queue }),
  write: ({ name, skill, priority, ...rest }) => {
    const rank = Number(priority ?? 0);
    if (skill) return { queue: { ...rest, name: text(name), skill: text(skill), priority: rank || undefined } };
    return { queue: rank ? { name: text(name), priority: rank } : text(name) };
  },
};

export const transfer: Kind = {
  key: "transfer",
  label: t("Transfer"),
  name: "transfer",
  help: t("Transfers the caller to an extension, a number or another call flow."),
  icon: PhoneForwarded,
  initial: { transfer: {} },
  fields: [
    {
      key: "to",
      label: t("Destination"),
      type: "text",
      ...DIALABLE,
      required: t("Enter a number."),
      when: ({ flow }) => !flow,
    },
    { key: "flow", label: t("Call flow"), help: t("In place of a number."), type: "flow" },
  ],
  ...UNANSWERED,
  summary: ({ to, flow }) => (to || flow ? t("To {to}", { to: formatPhone(text(flow || to)) }) : ""),
  write: ({ flow, ...rest }) => ({ transfer: flow ? { flow: text(flow) } : rest }),
};

export const follow: Kind = {
  key: "follow",
  label: t("Follow-me"),
  name: "follow-me",
  help: t("Records the caller's name and rings several numbers. The callee presses 1 to accept the call."),
  icon: Smartphone,
  initial: { follow: { ring: "30s" } },
  fields: [
    { key: "to", label: t("Numbers"), type: "tags", ...DIALABLE, most: 10, required: t("Enter a number.") },
    RING,
  ],
  ...UNANSWERED,
  summary: ({ to }) => list(to).map(formatPhone).join(", "),
};

export const room: Kind = {
  key: "room",
  label: t("Conference"),
  name: "conference",
  help: t("Joins a conference, after asking for its PIN if it has one."),
  icon: Users,
  initial: { room: "" },
  fields: [{ key: "name", label: t("Conference"), type: "conference", required: t("Choose a conference.") }],
  outcomes: { full: t("Full"), locked: t("Locked"), refused: t("Wrong PIN"), over: t("Page ended") },
  summary: ({ name }) => text(name),
  read: ({ room }) => ({ name: room }),
  write: ({ name }) => ({ room: text(name) }),
};
