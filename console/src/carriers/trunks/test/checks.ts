// The checks and states of a trunk test, in words.

import type { Schemas } from "../../../api";
import { type Tone, humanize } from "../../../kit";

export type TrunkTest = Schemas["TrunkTestView"];
export type Check = Schemas["TrunkCheckView"];

/** In the order of `CHECKS` in `actors/src/trunks/test.rs`. */
export const CHECKS: Record<string, string> = {
  connect: "Call from each node",
  cancel: "CANCEL",
  caller_id: "Caller ID",
  privacy: "Privacy",
  forwarding: "Forwarded call",
  rate: "Call rate",
  post_dial_delay: "Post-dial delay",
  audio: "Audio",
  dtmf: "DTMF",
  hold: "Hold",
  session_timer: "Session refresh",
  bye: "BYE",
  move: "Move to another node",
};

export const checkLabel = (name: string): string => CHECKS[name] ?? humanize(name);

export interface Grade {
  label: string;
  tone: Tone;
}

export const STATES: Record<TrunkTest["state"], Grade> = {
  running: { label: "Running", tone: "info" },
  passed: { label: "Passed", tone: "good" },
  failed: { label: "Failed", tone: "bad" },
  interrupted: { label: "Interrupted", tone: "warning" },
};

export const RESULTS: Record<Check["result"], Grade> = {
  pass: STATES.passed,
  fail: STATES.failed,
  skipped: { label: "Skipped", tone: "neutral" },
};

export const failures = ({ checks }: TrunkTest): Check[] => checks.filter(({ result }) => result === "fail");
