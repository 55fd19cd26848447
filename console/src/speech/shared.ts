// Requests and labels that the speech pages share.

import { type Schemas, apiUrl, useGet, useMay } from "../api";
import { refresh } from "../api/cache";
import { send } from "../api/transport";
import { language } from "../i18n";

export type Speech = Schemas["TenantSpeechView"];

const LANGUAGE_NAMES = new Intl.DisplayNames(language, { type: "language" });

export const languageName = (code: string): string => LANGUAGE_NAMES.of(code) ?? code;

/** Tandem stores the audio of `say` steps under these names. */
export const isCachedSpeech = (name: string): boolean => name.startsWith("say-cache-");

/** Like `request`, for a write that waits for a speech server or converts many files. */
export async function slowRequest<T>(method: "POST" | "PUT", url: string, body?: unknown): Promise<T> {
  const response = await send(url, { method, body, slow: true });
  void refresh();
  return (await response.json()) as T;
}

export async function previewSpeech(tenant: string, text: string): Promise<Blob> {
  const url = apiUrl("/v1/tenants/{tenant}/speech/preview", { path: { tenant } });
  return (await send(url, { method: "POST", body: { text }, slow: true })).blob();
}

export const promptUrl = (language: string, prompt: string): string =>
  apiUrl("/v1/prompt-sets/{language}/{prompt}", { path: { language, prompt } });

/** A tenant's language, and whether it has text-to-speech. `speaks` is undefined while that is unknown. */
export function useSpeech(tenant: string): { language: string; speaks?: boolean } {
  const enabled = useMay()("GET /v1/tenants/{tenant}/speech");
  const { data } = useGet("/v1/tenants/{tenant}/speech", { path: { tenant }, enabled, live: false });
  const speaks = data?.services.some(({ name, speaks }) => speaks && name === data.speech.service);
  return { language: data?.language ?? "en", speaks };
}
