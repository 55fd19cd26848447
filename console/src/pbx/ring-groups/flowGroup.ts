// A call flow whose first step rings a list of extensions is shown as a ring group.

import { t } from "../../i18n";
import { type Branch, isChanged, readBranch, withFirstStep, writeBranch } from "../routing/branch";
import { type Flow, firstStep, isRingGroup } from "../routing/destination";
import type { FlowProps, FlowType } from "../routing/flowViews";

export const FLOW_GROUP: FlowType = {
  kind: "flow",
  texts: {
    add: t("Add ring group"),
    saved: t("Ring group saved"),
    deleted: t("Ring group deleted"),
    confirmDelete: (name) => t("Delete ring group {name}?", { name }),
    create: t("Create ring group"),
    untitled: t("New ring group"),
  },
  title: t("Ring groups"),
  page: "ring-groups",
  matches: isRingGroup,
  blank: { start: "ring", steps: { ring: { dial: { to: [], ring: "20s" } } } },
};

export const STRATEGIES = { together: t("All at once"), in_turn: t("One after another"), staggered: t("Staggered") };
export const MEMBERS_MAX = 10;

export interface FlowGroup {
  members: string[];
  strategy: keyof typeof STRATEGIES;
  ring?: string;
  delay?: string;
  ignoreForwarding: boolean;
  unanswered: Branch;
}

export function readGroup({ flow, numbers }: FlowProps): FlowGroup {
  const { to = [], ring, in_turn, delay, ignore_forwarding = false } = firstStep(flow)?.dial ?? {};
  return {
    members: to,
    strategy: in_turn ? "in_turn" : delay ? "staggered" : "together",
    ring: ring ?? "60s",
    delay: delay ?? "5s",
    ignoreForwarding: ignore_forwarding,
    unanswered: readBranch(flow, "no_answer", numbers),
  };
}

export function writeGroup(saved: FlowProps, group: FlowGroup): Flow {
  const before = readGroup(saved);
  const { dial, then = {} } = firstStep(saved.flow) ?? {};
  const flow = withFirstStep(saved.flow, {
    dial: {
      ...dial,
      to: group.members,
      ring: group.ring === before.ring ? dial?.ring : group.ring,
      in_turn: group.strategy === "in_turn",
      delay: group.strategy === "staggered" ? group.delay : undefined,
      ignore_forwarding: group.ignoreForwarding,
    },
  });
  if (!isChanged(group.unanswered, before.unanswered)) return flow;
  // Outcomes that shared the next step of `no_answer` keep doing so.
  const sharing = Object.keys(then).filter((outcome) => then[outcome] === then.no_answer);
  return writeBranch(flow, ["no_answer", ...sharing], group.unanswered);
}
