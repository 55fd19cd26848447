// The requests of call control, and the parties that a role may apply them to.

import { type Schemas, api, useSession } from "../../api";
import { t } from "../../i18n";
import { apiWord } from "../../i18n/apiWords";
import { causeOf } from "../causes";

export type LiveCall = Schemas["CallView"];
export type Leg = Schemas["LegView"];

export interface PartyProps {
  call: LiveCall;
  leg: Leg;
}

export const CALL = "/v1/tenants/{tenant}/calls/{id}";

export const pathOf = ({ tenant, id }: LiveCall) => ({ tenant, id });

export type Toggle = "hold" | "resume" | "mute" | "unmute" | "stop";

export const toggle = ({ call, leg }: PartyProps, action: Toggle) =>
  api.post(`${CALL}/${action}`, { path: pathOf(call), body: { party: leg.id } });

export const handOver = ({ call, leg }: PartyProps) =>
  api.post(`${CALL}/handover`, {
    path: pathOf(call),
    body: { party: leg.id, to: leg.at_mobile ? "phones" : "mobile" },
  });

export const isMoving = ({ legs }: LiveCall) => legs.some((leg) => leg.last_move?.state === "ringing");

/** Why the party's last transfer or handover failed, as a sentence. */
export function failureOf({ last_move: move }: Leg): string | undefined {
  if (!move?.cause) return undefined;
  const reason =
    move.cause === "no_answer" && move.kind === "handover" ? t("Nobody took the call.") : causeOf(move.cause).meaning;
  return t("The last {kind} failed. {reason}", { kind: apiWord(move.kind), reason });
}

/** A user mutes and moves only its own side, and holds and transfers only the other one. */
export function usePartyRights({ call, leg }: PartyProps) {
  const { role, phone } = useSession();
  const extension = phone?.extension;
  const isOwn = leg.party === extension;
  const connected = call.legs.filter((one) => one.connected);
  const isInCall = connected.some((one) => one.party === extension);
  const mayMove = Boolean(leg.has_mobile || leg.at_mobile) && connected.length === 2;
  return {
    mayMute: role !== "user" || isOwn,
    mayHold: role !== "user" || (isInCall && !isOwn),
    mayHandOver: mayMove && (isOwn || (role !== "user" && role !== "supervisor")),
  };
}
