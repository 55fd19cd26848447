// Connects the pages to the softphone without loading JsSIP: `Softphone` attaches the engine once it has loaded.

import { useSyncExternalStore } from "react";
import { type Command, INITIAL_STATE, type PhoneState } from "./state";

interface Snapshot extends PhoneState {
  /** The session has an extension, and so a softphone. */
  available: boolean;
  isPanelOpen: boolean;
}

export const PANEL_ID = "softphone";

let snapshot: Snapshot = { ...INITIAL_STATE, available: false, isPanelOpen: false };
let receiver: ((command: Command) => void) | undefined;
const listeners = new Set<() => void>();

function update(next: Snapshot): void {
  snapshot = next;
  for (const listener of listeners) listener();
}

function subscribe(listener: () => void): () => void {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

/** Sets the receiver of commands, or removes it. */
export function attach(next?: (command: Command) => void): void {
  receiver = next;
  update({ ...INITIAL_STATE, available: next !== undefined, isPanelOpen: false });
}

/** Shows a new state. The panel opens for a new call, for a call that a reload has recovered, and for an error. */
export function publish(state: PhoneState): void {
  const hasNewCall = state.call !== undefined && snapshot.call === undefined;
  const hasNewError = state.message?.isError === true && state.message.text !== snapshot.message?.text;
  update({ ...state, available: snapshot.available, isPanelOpen: snapshot.isPanelOpen || hasNewCall || hasNewError });
}

export const setPanelOpen = (isPanelOpen: boolean): void => update({ ...snapshot, isPanelOpen });
export const send = (command: Command): void => receiver?.(command);
export const usePhoneState = (): Snapshot => useSyncExternalStore(subscribe, () => snapshot);

/** Opens the panel, and moves the focus into it. */
export function openPanel(): void {
  setPanelOpen(true);
  requestAnimationFrame(() => document.getElementById(PANEL_ID)?.focus());
}
