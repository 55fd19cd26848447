// An IVR menu is a call flow with a step `menu`.

import { t } from "../../i18n";
import { type Branch, isChanged, reachable, readBranch, withStep, writeBranch } from "../routing/branch";
import type { Flow } from "../routing/destination";
import type { FlowProps, FlowType } from "../routing/flowViews";

/** The flow's IVR menus, in the order in which a caller meets them. A menu of PINs is none. */
export function menuSteps(flow: Flow): string[] {
  const steps = flow.steps ?? {};
  const inOrder = [...new Set([...reachable(flow), ...Object.keys(steps)])];
  return inOrder.filter((id) => steps[id]?.menu && !steps[id].menu.secret);
}

/** The step of the menu that a page shows. */
export const menuStep = ({ flow, step }: FlowProps): string => step ?? menuSteps(flow)[0] ?? "";

export const MENU: FlowType = {
  kind: "flow",
  texts: {
    add: t("Add menu"),
    saved: t("Menu saved"),
    deleted: t("Menu deleted"),
    confirmDelete: (name) => t("Delete {name}?", { name }),
    create: t("Create menu"),
    untitled: t("New menu"),
  },
  title: t("IVR menus"),
  page: "menus",
  matches: (flow, step) => menuSteps(flow).some((id) => step === undefined || id === step),
  blank: { start: "menu", steps: { menu: { menu: {} } } },
};

export const KEYS = [..."1234567890*#"];

export interface Choice {
  key: string;
  branch: Branch;
}

export interface Menu {
  prompt?: string;
  directDial: boolean;
  choices: Choice[];
  /** What follows the last try. */
  otherwise: Branch;
}

/** The order of the keypad. Longer choices, which the flow editor can add, come last. */
const place = ({ key }: Choice) => (KEYS.includes(key) ? KEYS.indexOf(key) : KEYS.length);
export const inKeypadOrder = (choices: Choice[]) => [...choices].sort((a, b) => place(a) - place(b));

export function readMenu(saved: FlowProps): Menu {
  const [{ flow, numbers }, at] = [saved, menuStep(saved)];
  const step = flow.steps?.[at];
  const keys = Object.keys(step?.then ?? {}).filter((outcome) => /^[\d*#]+$/.test(outcome));
  return {
    prompt: step?.menu?.prompt,
    directDial: step?.menu?.direct_dial ?? false,
    choices: inKeypadOrder(keys.map((key) => ({ key, branch: readBranch(flow, key, numbers, at) }))),
    otherwise: readBranch(flow, "timeout", numbers, at),
  };
}

export const branchOf = ({ choices }: Menu, key: string) => choices.find((choice) => choice.key === key)?.branch;

export function writeMenu(saved: FlowProps, menu: Menu): Flow {
  const [before, at] = [readMenu(saved), menuStep(saved)];
  const step = saved.flow.steps?.[at];
  let flow = withStep(saved.flow, at, { menu: { ...step?.menu, prompt: menu.prompt, direct_dial: menu.directDial } });
  const removed = before.choices.map(({ key }) => key).filter((key) => !branchOf(menu, key));
  // Only a directly dialled extension can be left unanswered.
  for (const outcome of menu.directDial ? removed : [...removed, "no_answer"]) {
    flow = writeBranch(flow, [outcome], { action: "none" }, at);
  }
  for (const { key, branch } of menu.choices) {
    const former = branchOf(before, key);
    if (!former || isChanged(branch, former)) flow = writeBranch(flow, [key], branch, at);
  }
  if (!isChanged(menu.otherwise, before.otherwise)) return flow;
  const isShared = step?.then?.invalid === step?.then?.timeout;
  return writeBranch(flow, isShared ? ["timeout", "invalid"] : ["timeout"], menu.otherwise, at);
}
