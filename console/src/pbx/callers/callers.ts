// Routing by caller is a call flow whose first step is `caller`.

import { t } from "../../i18n";
import { type Branch, isChanged, readBranch, withFirstStep, writeBranch } from "../routing/branch";
import { type Flow, firstStep, isByCaller } from "../routing/destination";
import type { FlowProps, FlowType } from "../routing/flowViews";
import { toName } from "../names";

export const CALLERS: FlowType = {
  kind: "flow",
  texts: {
    add: t("Add caller routing"),
    saved: t("Caller routing saved"),
    deleted: t("Caller routing deleted"),
    confirmDelete: (name) => t("Delete {name}?", { name }),
    create: t("Create caller routing"),
    untitled: t("New caller routing"),
  },
  title: t("Routing by caller"),
  page: "callers",
  matches: isByCaller,
  blank: { start: "caller", steps: { caller: { caller: { groups: {} } } } },
};

export interface CallerGroup {
  name?: string;
  /** The name that the group has in the stored flow. */
  savedName?: string;
  patterns: string[];
  branch: Branch;
}

export interface Callers {
  groups: CallerGroup[];
  other: Branch;
}

export function readCallers({ flow, numbers }: FlowProps): Callers {
  const groups = Object.entries(firstStep(flow)?.caller?.groups ?? {}).map(([name, patterns]) => ({
    name,
    savedName: name,
    patterns,
    branch: readBranch(flow, name, numbers),
  }));
  return { groups, other: readBranch(flow, "other", numbers) };
}

export function writeCallers(saved: FlowProps, { groups, other }: Callers): Flow {
  const before = readCallers(saved);
  const renamed = new Map(groups.map(({ savedName, name }) => [savedName, toName(name)]));
  const removed = before.groups.filter(({ name }) => !renamed.has(name));
  let flow = removed.reduce((result, { name = "" }) => writeBranch(result, [name], { action: "none" }), saved.flow);
  const links = Object.entries(firstStep(flow)?.then ?? {});
  flow = withFirstStep(flow, {
    caller: { groups: Object.fromEntries(groups.map(({ name, patterns }) => [toName(name), patterns])) },
    then: Object.fromEntries(links.map(([outcome, next]) => [renamed.get(outcome) ?? outcome, next])),
  });
  for (const { name, savedName, branch } of groups) {
    const former = before.groups.find((group) => group.name === savedName)?.branch;
    if (!former || isChanged(branch, former)) flow = writeBranch(flow, [toName(name)], branch);
  }
  return isChanged(other, before.other) ? writeBranch(flow, ["other"], other) : flow;
}
