// An IVR menu is a call flow whose first step is `menu`.

import { t } from "../../i18n";
import { type Branch, isChanged, readBranch, withFirstStep, writeBranch } from "../routing/branch";
import { type Flow, firstStep, isMenu } from "../routing/destination";
import type { FlowProps, FlowType } from "../routing/flowViews";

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
  matches: isMenu,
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

export function readMenu({ flow, numbers }: FlowProps): Menu {
  const step = firstStep(flow);
  const keys = Object.keys(step?.then ?? {}).filter((outcome) => /^[\d*#]+$/.test(outcome));
  return {
    prompt: step?.menu?.prompt,
    directDial: step?.menu?.direct_dial ?? false,
    choices: inKeypadOrder(keys.map((key) => ({ key, branch: readBranch(flow, key, numbers) }))),
    otherwise: readBranch(flow, "timeout", numbers),
  };
}

export const branchOf = ({ choices }: Menu, key: string) => choices.find((choice) => choice.key === key)?.branch;

export function writeMenu(saved: FlowProps, menu: Menu): Flow {
  const [before, step] = [readMenu(saved), firstStep(saved.flow)];
  let flow = withFirstStep(saved.flow, { menu: { ...step?.menu, prompt: menu.prompt, direct_dial: menu.directDial } });
  const removed = before.choices.map(({ key }) => key).filter((key) => !branchOf(menu, key));
  // Only a directly dialled extension can be left unanswered.
  for (const outcome of menu.directDial ? removed : [...removed, "no_answer"]) {
    flow = writeBranch(flow, [outcome], { action: "none" });
  }
  for (const { key, branch } of menu.choices) {
    const former = branchOf(before, key);
    if (!former || isChanged(branch, former)) flow = writeBranch(flow, [key], branch);
  }
  if (!isChanged(menu.otherwise, before.otherwise)) return flow;
  const isShared = step?.then?.invalid === step?.then?.timeout;
  return writeBranch(flow, isShared ? ["timeout", "invalid"] : ["timeout"], menu.otherwise);
}
