// The softphone without a mouse: shortcuts, and a focus that follows the call.

import { useEffect, useEffectEvent, useRef } from "react";
import { verbatim } from "../i18n";
import type { CallPhase, Command, PhoneState } from "./state";
import { PANEL_ID, send } from "./store";

const KEYS = { answer: "A", hangUp: "X", hold: "H", mute: "M" };
export type Shortcut = keyof typeof KEYS;

/** The attributes that name a button's shortcut. */
export function shortcutProps(shortcut: Shortcut) {
  const keys = verbatim(`Alt+${KEYS[shortcut]}`);
  return { title: keys, "aria-keyshortcuts": keys };
}

function commandOf(letter: string, { call, consultation }: PhoneState): Command | undefined {
  const active = consultation ?? call;
  if (!active) return undefined;
  if (letter === KEYS.hangUp) return { type: consultation ? "cancelTransfer" : "hangUp" };
  if (letter === KEYS.answer && active.phase === "ringing" && !active.isAnswering) return { type: "answer" };
  if (active.phase !== "connected") return undefined;
  if (letter === KEYS.hold) return { type: "hold", on: !active.isHeld };
  return letter === KEYS.mute ? { type: "mute", on: !active.isMuted } : undefined;
}

export function useShortcuts(state: PhoneState): void {
  const onKeyDown = useEffectEvent((event: KeyboardEvent) => {
    if (!event.altKey || event.ctrlKey || event.metaKey || event.shiftKey || event.repeat) return;
    // On macOS, Option turns a letter into another character, so the key's position decides.
    const letter = /^[a-z]$/i.test(event.key) ? event.key.toUpperCase() : event.code.replace(/^Key/, "");
    const command = commandOf(letter, state);
    if (!command) return;
    event.preventDefault();
    send(command);
  });
  useEffect(() => {
    const stop = new AbortController();
    addEventListener("keydown", (event) => onKeyDown(event), { signal: stop.signal });
    return () => stop.abort();
  }, []);
}

/**
 * A ringing call takes the focus, unless the user is typing or in a dialog, and its end gives the focus back. The panel
 * also catches the focus when the pressed button disappears.
 */
export function useCallFocus(phase?: CallPhase): void {
  const former = useRef<HTMLElement>(undefined);
  useEffect(() => {
    const [panel, focused] = [document.getElementById(PANEL_ID), document.activeElement];
    if (!(focused instanceof HTMLElement)) return;
    const isLost = focused === document.body;
    if (!phase) {
      if (isLost || focused === panel) (former.current?.isConnected ? former.current : panel)?.focus();
      former.current = undefined;
    } else if (isLost) panel?.focus();
    else if (phase === "ringing" && !focused.closest("input, textarea, select, [role=dialog], [role=menu]")) {
      former.current = focused;
      panel?.focus();
    }
  }, [phase]);
}
