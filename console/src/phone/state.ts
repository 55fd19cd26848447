// The softphone's state and commands. Both are plain data, because they travel between tabs.

import { formatPhone } from "../kit/format";

export type CallPhase = "ringing" | "calling" | "connected";

export interface CallState {
  phase: CallPhase;
  isIncoming: boolean;
  /** The number that was dialled, or that called. */
  target: string;
  /** The connected party, which changes after a transfer or a pickup. */
  number: string;
  name: string;
  /** When the call was answered, in epoch milliseconds. */
  answeredAt?: number;
  /** The user has answered, and the browser is setting up the media. */
  isAnswering: boolean;
  isHeld: boolean;
  isMuted: boolean;
  /** This second call makes a three-way call with the first, once it is connected. */
  isMerged?: boolean;
  /** ICE has lost its connection to the node. */
  isMediaLost: boolean;
  /** The latest DTMF digits that the user has sent. */
  digits: string;
}

/** An interruption of the received audio. */
export interface AudioGap {
  ms: number;
  /** In epoch milliseconds. */
  endedAt: number;
}

export interface PhoneState {
  isRegistered: boolean;
  call?: CallState;
  /** The second call of an attended transfer, or of a three-way call. */
  consultation?: CallState;
  /** The gap that the latest fault caused in the current call. */
  audioGap?: AudioGap;
  /** The result of the last action, for the user. */
  message?: { text: string; isError: boolean };
}

export type Command =
  | { type: "dial"; number: string; prefix?: string }
  | { type: "transfer" | "consult" | "addParty"; number: string }
  | { type: "merge" }
  | { type: "dtmf"; digit: string }
  | { type: "hold" | "mute"; on: boolean }
  | { type: "answer" | "hangUp" | "completeTransfer" | "cancelTransfer" | "applyDevices" | "applyPush" | "dismiss" };

export const INITIAL_STATE: PhoneState = { isRegistered: false };

export const isThreeWay = (second?: CallState): boolean => second?.isMerged === true && second.phase === "connected";

export const partyLabel = ({ name, number }: { name: string; number: string }): string =>
  name && name !== number ? `${name} (${formatPhone(number)})` : number && formatPhone(number);

/** Removes the spaces and punctuation that people put into phone numbers. */
export const normalizeNumber = (text: string): string => text.replace(/[\s().\-/]/g, "");

/** False for a withheld caller ID. */
export const isDialable = (number: string): boolean => /^[+*\d][\d*#]*$/.test(number);
