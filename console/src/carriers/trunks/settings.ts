// Leads from the keys in a test's remedy, such as `user_phone`, to the fields of the trunk form.

import { useEffect } from "react";
import { useUrlState } from "../../kit";
import { trunkPath } from "../paths";
import { SETTING_LABELS } from "./settingLabels";

export interface SettingLink {
  key: string;
  label: string;
  href: string;
}

/** The settings that a remedy names as `key` or `key: value`. */
export function settingsIn(remedy: string, trunk: string): SettingLink[] {
  const keys = new Set([...remedy.matchAll(/`([a-z_.]+)(?::[^`]*)?`/g)].map(([, key = ""]) => key));
  return [...keys].flatMap((key) => {
    const label = SETTING_LABELS.get(key);
    return label ? [{ key, label, href: `${trunkPath(trunk)}/edit?setting=${key}` }] : [];
  });
}

/** Scrolls the form to the setting in the page's URL, and focuses its input. */
export function useSettingFocus(): void {
  const text = SETTING_LABELS.get(useUrlState("setting")[0]);
  useEffect(() => {
    const labels = [...document.querySelectorAll<HTMLElement>("form [class*='-label']")];
    const found = labels.find((label) => label.textContent?.replace(/\s*\*$/, "") === text);
    // The router scrolls a new page to its top.
    const frame = requestAnimationFrame(() => {
      found?.closest("label")?.control?.focus({ preventScroll: true });
      found?.scrollIntoView({ block: "center" });
    });
    return () => cancelAnimationFrame(frame);
  }, [text]);
}
