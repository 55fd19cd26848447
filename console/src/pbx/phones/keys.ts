// The types of a phone's keys, their labels, and how they fill the phone and its expansion modules.

import { Eye, type LucideIcon, Minus, Moon, SquareParking, ToggleRight, Zap } from "lucide-react";
import { type Schemas, useAll, useTenant } from "../../api";
import { t } from "../../i18n";
import { useFeatureCodes } from "../codes/useFeatureCodes";
import { useExtensionNames } from "../useExtensionLabel";

export type Key = Schemas["PhoneKey"];
export type KeyType = Schemas["KeyType"];

export const KEYS_MAX = 250;

export const KEY_TYPES: Record<KeyType, { label: string; help: string; icon: LucideIcon }> = {
  blf: { label: "BLF", help: t("Shows whether a colleague is on a call. The key calls or picks up."), icon: Eye },
  speed_dial: {
    label: t("Speed dial"),
    help: t("Dials a number, written as you would dial it at the phone."),
    icon: Zap,
  },
  parking: {
    label: t("Parking"),
    help: t("The key is lit while a call is parked in the slot, and retrieves that call."),
    icon: SquareParking,
  },
  night_mode: {
    label: t("Night mode"),
    help: t("Switches a night mode on or off, and is lit while it is on."),
    icon: Moon,
  },
  feature: {
    label: t("Feature"),
    help: t("Dials a feature code. For a setting, the key is lit while it is on."),
    icon: ToggleRight,
  },
  blank: { label: t("Unused key"), help: t("Leaves a gap between keys."), icon: Minus },
};

export const FEATURES: Record<string, string> = {
  voicemail: t("Voicemail"),
  mailbox_login: t("Log in to a mailbox"),
  dnd: t("Do not disturb"),
  group_pickup: t("Group pickup"),
  call_pull: t("Call pull"),
  call_return: t("Return the last call"),
  directory: t("Dial by name"),
  queue_pause: t("Queue pause"),
  queue_toggle: t("Queue logout"),
  ring_group: t("Ring group logout"),
  reject: t("Reject anonymous calls"),
  call_waiting: t("Disable call waiting"),
  forward_always: t("Cancel forwarding"),
};

/** The label of a key whose own label the server would write in English. */
export function standardLabel({ type, value = "" }: Key): string | undefined {
  if (type === "parking") return t("Slot {key}", { key: value });
  return type === "feature" ? FEATURES[value] : undefined;
}

/** The night modes that a key can switch, which are those with a code. */
export function useNightModes() {
  const modes = useAll("/v1/tenants/{tenant}/night-modes", { path: { tenant: useTenant() }, live: false }).data ?? [];
  return modes
    .filter(({ code }) => code)
    .map(({ name = "", display_name }) => ({ value: name, label: display_name || name }));
}

export function useKeyLabel(): (key: Key) => string {
  const [names, modes] = [useExtensionNames(), useNightModes()];
  return (key) => {
    const { type, value = "" } = key;
    const name = type === "night_mode" ? modes.find((mode) => mode.value === value)?.label : names?.get(value);
    return key.label || standardLabel(key) || name || value;
  };
}

/** Gives an entry of a device's `keys`, which is only a number, the type that it has in effect. */
export function useTypedKey(): (number: string) => Key {
  const [names, codes] = [useExtensionNames(), useFeatureCodes()];
  return (number) => {
    const slot = [number.slice(-1), number.slice(-2)].find((digits) => codes.slot(digits) === number);
    const feature = Object.keys(FEATURES).find((name) => codes.of(name) === number);
    if (slot) return { type: "parking", value: slot };
    if (feature) return { type: "feature", value: feature };
    return { type: number.startsWith("*") || (names?.has(number) ?? true) ? "blf" : "speed_dial", value: number };
  };
}

/** Each key's place: 0 for the phone, a module's number, or undefined without room. `sizes` counts their keys. */
export function placesOf(keys: Key[], sizes: number[]): (number | undefined)[] {
  const free = [...sizes];
  const take = (place: number) => {
    const left = free[place] ?? 0;
    if (left <= 0) return undefined;
    free[place] = left - 1;
    return place;
  };
  const chosen = keys.map(({ module }) => (module ? take(module) : undefined));
  return keys.map(({ module }, index) => (module ? chosen[index] : take(free.findIndex((left) => left > 0))));
}
