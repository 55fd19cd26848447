// The step that streams a call's audio to a voice agent or a listener.

import { Bot } from "lucide-react";
import { t } from "../../../i18n";
import type { Step } from "../flow";
import { DONE_OR_FAILED, type Kind, text, type Values } from "../kind";

const isListening = ({ mode }: Values) => mode === "listen";

/** Drops the settings of the other mode, which the form does not show. */
function write({ mode, tracks, external_transfers, ...common }: Values): Step {
  const own = mode === "listen" ? { listen_only: true, tracks } : { external_transfers };
  return { stream: { ...common, ...own } as Step["stream"] };
}

function read({ stream }: Step): Values {
  const { listen_only, ...settings } = stream ?? {};
  return { ...settings, mode: listen_only ? "listen" : "talk" };
}

export const stream: Kind = {
  key: "stream",
  label: t("Voice agent"),
  name: "agent",
  help: t("Streams the call to a bot or a transcription service that speaks Twilio Media Streams."),
  icon: Bot,
  initial: { stream: {} },
  fields: [
    {
      key: "url",
      label: t("WebSocket URL"),
      type: "text",
      pattern: /^wss?:\/\/[^\s/?#@]+([/?][^\s#]*)?$/,
      placeholder: "wss://bot.example.com/ws",
      hint: t("Enter a URL that starts with wss:// or ws://, without a password."),
      required: t("Enter the bot's URL."),
    },
    {
      key: "mode",
      label: t("Mode"),
      type: "choice",
      options: { talk: t("Talk with the caller"), listen: t("Listen while the call goes on") },
    },
    {
      key: "tracks",
      label: t("Listen to"),
      type: "choice",
      options: { both: t("Both sides"), inbound: t("The caller"), outbound: t("The audio to the caller") },
      fallback: "both",
      when: isListening,
    },
    {
      key: "format",
      label: t("Audio format"),
      type: "choice",
      options: { mulaw: t("8 kHz mu-law, as at Twilio"), pcm16: "16 kHz PCM" },
      fallback: "mulaw",
    },
    { key: "token", label: t("Stream token"), type: "streamToken" },
    { key: "parameters", label: t("Parameters"), type: "parameters" },
    {
      key: "external_transfers",
      label: t("Allow external transfers"),
      help: t("Otherwise the bot can transfer only to your own extensions, numbers and queues."),
      type: "switch",
      when: (values) => !isListening(values),
    },
  ],
  outcomes: { ...DONE_OR_FAILED, hangup: t("Bot hangs up"), no_answer: t("Transfer unanswered") },
  impossible: (values) => (isListening(values) ? ["hangup", "no_answer"] : []),
  fallbacks: { no_answer: "failed" },
  summary: (values) => {
    const host = /^wss?:\/\/([^/?]+)/.exec(text(values.url))?.[1] ?? "";
    return host && isListening(values) ? t("{host} listens", { host }) : host;
  },
  read,
  write,
};
