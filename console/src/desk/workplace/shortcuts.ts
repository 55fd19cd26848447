// A control of the workplace names its own shortcut. The key presses a button, and moves the focus to an input.

import { useWindowEvent } from "@mantine/hooks";
import { useRef } from "react";
import { verbatim } from "../../i18n";

export function shortcut(key: string | number) {
  const keys = verbatim(`Alt+${key}`);
  return { title: keys, "aria-keyshortcuts": keys };
}

function keyOf({ key, code, target }: KeyboardEvent): string | undefined {
  if (/^[a-z\d]$/i.test(key)) return key.toUpperCase();
  // On macOS, Option and a key type a character such as "@". Outside a text field, the key's position decides.
  const isTyping = target instanceof Element && target.closest(":read-write");
  return isTyping ? undefined : /^(?:Key|Digit)(.)$/.exec(code)?.[1];
}

/** Returns the ref for the element that holds the controls. */
export function useShortcuts() {
  const ref = useRef<HTMLDivElement>(null);
  useWindowEvent("keydown", (event) => {
    if (!event.altKey || event.ctrlKey || event.metaKey || event.shiftKey || event.repeat) return;
    const key = keyOf(event);
    const control = key && ref.current?.querySelector<HTMLElement>(`[aria-keyshortcuts="Alt+${key}"]`);
    if (!control) return;
    event.preventDefault();
    control.focus();
    if (control.closest("a, button")) control.click();
  });
  return ref;
}
