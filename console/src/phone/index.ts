// The softphone's interface to other areas.

import type { AudioGap, CallPhase, CallState } from "./state";
import { send, usePhoneState } from "./store";

export { PhoneButton } from "./PhoneButton";
export { type AudioGap, type CallState, isDialable, partyLabel } from "./state";

export interface Phone {
  /** False if the session has no extension. */
  available: boolean;
  phase: "connecting" | "ready" | CallPhase;
  call?: CallState;
  /** The audio gap that the latest fault caused in the current call. */
  audioGap?: AudioGap;
  dial: (number: string) => void;
  /** Transfers the current call without consultation. */
  transfer: (number: string) => void;
  sendDtmf: (digit: string) => void;
  hangUp: () => void;
}

const actions = {
  dial: (number: string): void => send({ type: "dial", number }),
  transfer: (number: string): void => send({ type: "transfer", number }),
  sendDtmf: (digit: string): void => send({ type: "dtmf", digit }),
  hangUp: (): void => send({ type: "hangUp" }),
};

export function usePhone(): Phone {
  const { available, isRegistered, call, audioGap } = usePhoneState();
  return { available, phase: call?.phase ?? (isRegistered ? "ready" : "connecting"), call, audioGap, ...actions };
}
