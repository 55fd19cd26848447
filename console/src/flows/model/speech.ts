// The text of a `say` step: prompt names and `{variable:format}`, separated by spaces.

import { t } from "../../i18n";

export type Part = { prompt: string } | { variable: string; format: string };

export const PARTS_MAX = 50;
export const FORMATS = {
  characters: t("Spelled out"),
  number: t("Number"),
  date: t("Date"),
  time: t("Time"),
  amount: t("Amount"),
};

export function parseSpeech(text: string): Part[] {
  return (text.match(/\S+/g) ?? []).map((word) => {
    const [, variable, format = "characters"] = /^\{([^:]+)(?::(.+))?\}$/.exec(word) ?? [];
    return variable ? { variable, format } : { prompt: word };
  });
}

export function formatSpeech(parts: Part[]): string {
  return parts.map((part) => ("prompt" in part ? part.prompt : `{${part.variable}:${part.format}}`)).join(" ");
}

export function describeSpeech(text: string): string {
  const describe = (part: Part) =>
    "prompt" in part
      ? part.prompt
      : t("variable {variable} as {format}", { variable: part.variable, format: part.format });
  return parseSpeech(text).map(describe).join(", ");
}
