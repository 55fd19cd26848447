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
  if (!active) return isRegistered ? { label: "Ready", tone: "good" } : { label: "Connecting", tone: "neutral" };
  if (active.phase === "ringing") return { label: "Incoming call", tone: "warning" };
  if (active.phase === "calling") return { label: "Calling", tone: "warning" };
  if (active.isMediaLost) return { label: "No audio", tone: "bad" };
  return active.isHeld ? { label: "On hold", tone: "warning" } : { label: "Connected", tone: "info" };
}
