// The steps that decide where a call goes, take a message, or end the call.

import { Clock, PhoneOff, Printer, Voicemail, Webhook } from "lucide-react";
import { DONE, DONE_OR_FAILED, type Field, type Kind, list, text } from "../kind";
import { VARIABLE } from "./input";

const MAILBOX: Field = { key: "of", label: "Mailbox", type: "extension", required: "Choose an extension." };

export const schedule: Kind = {
  key: "schedule",
  label: "Business hours",
  name: "hours",
  help: "Routes the call by opening hours and holidays, in the tenant's time zone.",
  icon: Clock,
  initial: { schedule: { open: ["Mon-Fri 09:00-17:00"] } },
  fields: [
    { key: "open", label: "Opening hours", type: "hours", most: 100, required: "Add opening hours." },
    { key: "holidays", label: "Holidays", type: "holidays", most: 100 },
  ],
  outcomes: { open: "Open", closed: "Closed", holiday: "Holiday" },
  fallbacks: { holiday: "closed" },
  summary: ({ open }) => list(open).join(", ").replaceAll("-", "–"),
};

export const http: Kind = {
  key: "http",
  label: "Webhook",
  name: "webhook",
  help: "Sends a POST request to your server, whose reply chooses the outcome and can set variables.",
  icon: Webhook,
  initial: { http: {} },
  fields: [
    {
      key: "url",
      label: "URL",
      type: "text",
      placeholder: "https://example.com/result",
      pattern: /^(?=[!-~]{1,500}$)https?:\/\/[^/?#@]+([/?#].*)?$/,
      hint: "Enter an https:// or http:// URL of up to 500 characters, without spaces or credentials.",
      required: "Enter the URL.",
    },
    { key: "sends", label: "Variables to send", type: "variables" },
    { key: "returns", label: "Variables to receive", type: "tags", ...VARIABLE, placeholder: "Name, then Enter" },
    { key: "timeout", label: "Wait for the reply", type: "duration", min: "1s", max: "30s", fallback: "5s" },
  ],
  outcomes: DONE_OR_FAILED,
  custom: {
    label: "New outcome",
    placeholder: "As your server names it",
    pattern: /^[\w-]{1,63}$/,
    hint: "An outcome has 1 to 63 letters, digits, hyphens and underscores.",
    isDtmf: false,
  },
  summary: ({ url }) => text(url).replace(/^https?:\/\//, ""),
};

export const hangup: Kind = {
  key: "hangup",
  label: "Hang up",
  name: "hang-up",
  help: "Ends the call.",
  icon: PhoneOff,
  initial: { hangup: {} },
  fields: [],
  outcomes: {},
  summary: () => "Ends the call",
};

export const voicemail: Kind = {
  key: "voicemail",
  label: "Voicemail",
  name: "voicemail",
  help: "Plays a greeting and records a message for an extension.",
  icon: Voicemail,
  initial: { voicemail: {} },
  fields: [
    MAILBOX,
    { key: "greeting", label: "Greeting", type: "greeting", fallback: "leave-a-message" },
    { key: "longest", label: "Maximum length", type: "duration", min: "5s", max: "1h", fallback: "5m" },
  ],
  outcomes: DONE,
  summary: ({ of }) => (of ? `Mailbox ${of}` : ""),
};

export const fax: Kind = {
  key: "fax",
  label: "Receive fax",
  name: "fax",
  help: "Receives a fax into an extension's mailbox, and mails it as a PDF if the extension has an address.",
  icon: Printer,
  initial: { fax: {} },
  fields: [MAILBOX, { key: "g711_only", label: "G.711 only", help: "For carriers with broken T.38.", type: "switch" }],
  outcomes: DONE_OR_FAILED,
  summary: ({ of }) => (of ? `Mailbox ${of}` : ""),
};
