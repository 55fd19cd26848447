// The live fields of queues and conference rooms. The OpenAPI document describes their items only in prose.

import type { Schemas } from "../api";

export interface Caller {
  from: string;
  from_name: string;
  since: string;
}
export type Participant = Caller & { call: string; moderates: boolean; muted: boolean };

export const participantsOf = (room?: Schemas["Room"]): Participant[] => (room?.present ?? []) as Participant[];
export const waitingOf = (queue?: Schemas["Queue"]): Caller[] => (queue?.waiting ?? []) as Caller[];
export const callbacksOf = (queue?: Schemas["Queue"]): Caller[] => (queue?.callbacks ?? []) as Caller[];
