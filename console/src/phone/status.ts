import { t } from "../i18n";
import type { Tone } from "../kit";
import type { PhoneState } from "./state";

/** Dark enough for white text, in both colour schemes. */
export const CALL_COLOR = "#1e7a34";
export const HANG_UP_COLOR = "red.9";

export interface Status {
  label: string;
  tone: Tone;
}

export function statusOf({ isRegistered, call, consultation }: PhoneState): Status {
  const active = consultation ?? call;
  if (!active) return isRegistered ? { label: t("Ready"), tone: "good" } : { label: t("Connecting"), tone: "neutral" };
  if (active.phase === "ringing") return { label: t("Incoming call"), tone: "warning" };
  if (active.phase === "calling") return { label: t("Calling"), tone: "warning" };
  if (active.isMediaLost) return { label: t("No audio"), tone: "bad" };
  return active.isHeld ? { label: t("On hold"), tone: "warning" } : { label: t("Connected"), tone: "info" };
}
