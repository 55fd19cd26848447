// Converts between a ring group and the values of its form.

import type { Schemas } from "../../api";
import { t } from "../../i18n";
import { toE164 } from "../../kit";
import type { Branch } from "../routing/branch";
import type { Routed } from "../routing/RoutedPage";
import { FLOW_GROUP } from "./flowGroup";

export type RingGroup = Schemas["RingGroup"];
export type Member = Schemas["RingGroupMember"];

export const RING_GROUP: Routed = {
  kind: "ring_group",
  texts: FLOW_GROUP.texts,
  title: FLOW_GROUP.title,
  page: FLOW_GROUP.page,
};

export const STRATEGIES: Record<Schemas["RingStrategy"], string> = {
  at_once: t("All at once"),
  in_turn: t("One after another"),
  rotating: t("Rotating"),
};
export const MEMBERS_MAX = 100;

export const isExternal = ({ to = "" }: Member) => to.startsWith("+");

export function toBranch(overflow: RingGroup["overflow"] | Schemas["QueueDestination"]): Branch {
  const [[kind, target] = []] = Object.entries((overflow ?? {}) as Record<string, string>);
  if (kind === undefined) return { action: "none" };
  if (kind === "flow" || kind === "ring_group") return { action: "flow", target: `${kind}:${target}` };
  return { action: kind === "mailbox" ? "voicemail" : (kind as Branch["action"]), target };
}

export function toOverflow({ action, target = "" }: Branch, rules?: Schemas["DialRules"] | null) {
  const [kind = "", name = ""] = target.split(":");
  const all: Partial<Record<Branch["action"], Record<string, string>>> = {
    extension: { extension: target },
    flow: { [kind]: name },
    queue: { queue: target },
    room: { room: target },
    rota: { rota: target },
    voicemail: { mailbox: target },
    number: { number: toE164(target, rules) },
  };
  return all[action] as RingGroup["overflow"];
}

/** The members without the settings that this strategy does not have. */
export const membersFor = (strategy: RingGroup["strategy"], members: Member[] = []): Member[] =>
  members.map(({ delay, ring, ...member }) => (strategy === "at_once" ? { ...member, delay } : { ...member, ring }));
