// The steps that decide where a call goes, take a message, or end the call.

import { Clock, Moon, PhoneOff, Printer, Split, Voicemail, Webhook } from "lucide-react";
import { t } from "../../../i18n";
import { describeHours } from "../../../kit/form/HoursInput";
import { DONE, DONE_OR_FAILED, type Field, type Kind, list, pairs, splitList, text } from "../kind";
import { VARIABLE } from "./input";

const MAILBOX: Field = { key: "of", label: t("Mailbox"), type: "mailbox", required: t("Choose a mailbox.") };

export const schedule: Kind = {
  key: "schedule",
  label: t("Business hours"),
  name: "hours",
  help: t("Routes the call by opening hours and holidays, in the tenant's time zone."),
  icon: Clock,
  initial: { schedule: { open: ["Mon-Fri 09:00-17:00"] } },
  fields: [
    { key: "open", label: t("Opening hours"), type: "hours", most: 100, required: t("Add opening hours.") },
    { key: "holidays", label: t("Holidays"), type: "holidays", most: 100 },
    {
      key: "holiday_lists",
      label: t("Holiday lists"),
      help: t("Holiday lists hold public holidays, and schedules share them. A single holiday applies only here."),
      type: "holidayLists",
      most: 10,
    },
  ],
  outcomes: { open: t("Open|state"), closed: t("Closed"), holiday: t("Holiday") },
  fallbacks: { holiday: "closed" },
  summary: ({ open }) => describeHours(list(open)),
};

export const night_mode: Kind = {
  key: "night_mode",
  label: t("Night mode"),
  name: "night-mode",
  help: t("Routes the call by a switch that people set. Add night modes under Business hours."),
  icon: Moon,
  initial: { night_mode: {} },
  fields: [{ key: "name", label: t("Night mode"), type: "nightMode", required: t("Choose a night mode.") }],
  outcomes: { active: t("On"), inactive: t("Off") },
  summary: ({ name }) => text(name),
};

export const caller: Kind = {
  key: "caller",
  label: t("Routing by caller"),
  name: "caller",
  help: t("Routes the call by the caller's number. The closest match decides."),
  icon: Split,
  initial: { caller: { groups: {} } },
  fields: [
    { key: "groups", label: t("Groups of callers"), type: "callerGroups", required: t("Add a group of callers") },
  ],
  outcomes: { other: t("Other callers") },
  named: { of: ({ groups }) => Object.keys(pairs(groups)), fallback: "other" },
  summary: ({ groups }) => Object.keys(pairs(groups)).join(", "),
  read: (step) => ({
    groups: Object.fromEntries(Object.entries(step.caller?.groups ?? {}).map(([name, all]) => [name, all.join(", ")])),
  }),
  write: ({ groups }) => ({
    caller: { groups: Object.fromEntries(Object.entries(pairs(groups)).map(([name, all]) => [name, splitList(all)])) },
  }),
};

export const http: Kind = {
  key: "http",
  label: t("Webhook"),
  name: "webhook",
  help: t("Sends a POST request to your server, whose reply chooses the outcome and can set variables."),
  icon: Webhook,
  initial: { http: {} },
  fields: [
    {
      key: "url",
      label: "URL",
      type: "text",
      placeholder: "https://example.com/result",
      pattern: /^(?=[!-~]{1,500}$)https?:\/\/[^/?#@]+([/?#].*)?$/,
      hint: t("Enter an https:// or http:// URL of up to 500 characters, without spaces or credentials."),
      required: t("Enter the URL."),
    },
    { key: "sends", label: t("Variables to send"), type: "variables" },
    { key: "returns", label: t("Variables to receive"), type: "tags", ...VARIABLE, placeholder: t("Name, then Enter") },
    { key: "timeout", label: t("Wait for the reply"), type: "duration", min: "1s", max: "30s", fallback: "5s" },
  ],
  outcomes: DONE_OR_FAILED,
  custom: {
    label: t("New outcome"),
    placeholder: t("As your server names it"),
    pattern: /^[\w-]{1,63}$/,
    hint: t("An outcome has 1 to 63 letters, digits, hyphens and underscores."),
    isDtmf: false,
  },
  summary: ({ url }) => text(url).replace(/^https?:\/\//, ""),
};

export const hangup: Kind = {
  key: "hangup",
  label: t("Hang up"),
  name: "hang-up",
  help: t("Ends the call."),
  icon: PhoneOff,
  initial: { hangup: {} },
  fields: [],
  outcomes: {},
  summary: () => t("Ends the call"),
};

export const voicemail: Kind = {
  key: "voicemail",
  label: t("Voicemail"),
  name: "voicemail",
  help: t("Plays a greeting and records a message for a mailbox."),
  icon: Voicemail,
  initial: { voicemail: {} },
  fields: [
    MAILBOX,
    { key: "greeting", label: t("Greeting"), type: "greeting", fallback: "leave-a-message" },
    { key: "longest", label: t("Maximum length"), type: "duration", min: "5s", max: "1h", fallback: "5m" },
  ],
  outcomes: DONE,
  summary: ({ of }) => (of ? t("Mailbox {of}", { of: String(of) }) : ""),
};

export const fax: Kind = {
  key: "fax",
  label: t("Receive fax"),
  name: "fax",
  help: t("Receives a fax into a mailbox, and mails it as a PDF to the mailbox's addresses."),
  icon: Printer,
  initial: { fax: {} },
  fields: [
    MAILBOX,
    { key: "g711_only", label: t("G.711 only"), help: t("For carriers with broken T.38."), type: "switch" },
  ],
  outcomes: DONE_OR_FAILED,
  summary: ({ of }) => (of ? t("Mailbox {of}", { of: String(of) }) : ""),
};
