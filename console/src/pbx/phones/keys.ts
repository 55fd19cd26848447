// A device's key is only the number that it monitors and dials. Its type follows from that number.

import { Eye, type LucideIcon, SquareParking, ToggleRight, Zap } from "lucide-react";
import { t } from "../../i18n";

export type KeyType = "blf" | "speed" | "parking" | "feature";

export const KEYS_MAX = 100;

export const KEY_TYPES: Record<KeyType, { label: string; help: string; icon: LucideIcon }> = {
  blf: { label: "BLF", help: t("Shows whether a colleague is on a call. The key calls or picks up."), icon: Eye },
  speed: { label: t("Speed dial"), help: t("Dials a number, written as you would dial it at the phone."), icon: Zap },
  parking: {
    label: t("Parking"),
    help: t("The key is lit while a call is parked in the slot, and retrieves that call."),
    icon: SquareParking,
  },
  feature: {
    label: t("Feature"),
    help: t("Dials a feature code. For a setting, the key is lit while it is on."),
    icon: ToggleRight,
  },
};

export const FEATURES: Record<string, string> = {
  "*97": t("Voicemail"),
  "*41": t("Do not disturb"),
  "*8": t("Group pickup"),
  "*40": t("Call pull"),
  "*45": t("Queue pause"),
  "*46": t("Queue logout"),
  "*48": t("Reject anonymous calls"),
  "*49": t("Disable call waiting"),
  "*42": t("Cancel forwarding"),
};

export function keyType(key: string, extensions?: Map<string, string>): KeyType {
  if (/^\*5\d\d?$/.test(key)) return "parking";
  if (key in FEATURES) return "feature";
  return (extensions?.has(key) ?? true) ? "blf" : "speed";
}

export function keyLabel(key: string, extensions?: Map<string, string>): string {
  if (keyType(key) === "parking") return t("Slot {key}", { key: key.slice(2) });
  return FEATURES[key] ?? (extensions?.get(key) || key);
}
