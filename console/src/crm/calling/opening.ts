// The automatic opening of a caller's record, which each browser sets for itself.

export type Opening = "never" | "ringing" | "answered";

const SETTING = "crm-opening";
const OPENED = "crm-opened";
const CALLS_KEPT = 20;

export const opening = () => (localStorage.getItem(SETTING) ?? "never") as Opening;
export const setOpening = (when: Opening) => localStorage.setItem(SETTING, when);

/** Opens a call's record in a new tab, unless another tab has done so. Returns false if the browser blocked it. */
export function openOnce(call: string, link: string): boolean {
  const opened = localStorage.getItem(OPENED)?.split(" ") ?? [];
  if (opened.includes(call)) return true;
  // With `noopener`, a blocked window could not be told from an open one.
  const tab = window.open();
  if (!tab) return false;
  localStorage.setItem(OPENED, [call, ...opened].slice(0, CALLS_KEPT).join(" "));
  tab.opener = null;
  tab.location.href = link;
  return true;
}
