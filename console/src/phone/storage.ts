// The softphone's data in the browser, which survives a reload and passes from tab to tab.

import type { CallState } from "./state";

/** An answered call, with what a new page needs to take it over. */
export interface SavedCall {
  /** The address of record, because another user may log in at this browser next. */
  uri: string;
  /** The value of the `Replaces` header (RFC 3891). */
  replaces: string;
  state: CallState;
}

function entry(name: string): { get: () => string; set: (value: string) => void } {
  const key = `tandem.phone.${name}`;
  return {
    get: () => localStorage.getItem(key) ?? "",
    set: (value) => (value ? localStorage.setItem(key, value) : localStorage.removeItem(key)),
  };
}

function parseList<T>(text: string): T[] {
  try {
    const list: unknown = JSON.parse(text);
    return Array.isArray(list) ? list : [];
  } catch {
    return [];
  }
}

const calls = entry("calls");
const instance = entry("instance");

/** When the call's last RTP packet arrived, in epoch milliseconds. */
export const lastPacketAt = entry("lastPacketAt");
/** Device IDs. An empty ID selects the system's default. */
export const microphoneId = entry("microphone");
export const speakerId = entry("speaker");
/** The Web Push subscription, as JSON. */
export const savedPush = entry("push");
export const lastDialled = (uri: string): ReturnType<typeof entry> => entry(`lastDialled.${uri}`);

const isSavedCall = (value: Partial<SavedCall> | null): boolean =>
  typeof value?.replaces === "string" && !/[\r\n]/.test(value.replaces) && typeof value.state?.target === "string";

/** The current call, and then the consultation call if there is one. */
export const savedCalls = {
  save: (list: SavedCall[]): void => calls.set(list.length > 0 ? JSON.stringify(list) : ""),
  load: (uri: string): SavedCall[] =>
    parseList<SavedCall>(calls.get()).filter((call) => isSavedCall(call) && call.uri === uri),
  /** As text, for a page that moves to another node's origin. */
  export: calls.get,
  import: calls.set,
};

/** Identifies this browser as the same phone after each reload (RFC 5626 section 4.1). */
export function instanceId(): string {
  if (!instance.get()) instance.set(crypto.randomUUID());
  return instance.get();
}
