// A call flow as the editor holds it, and the edits to its graph. Every edit returns a new flow.

import type { Schemas } from "../../api";
import { t } from "../../i18n";

export type StoredFlow = Schemas["Callflow"];
export type Step = Schemas["Step"];

/** In the editor, `then` maps an outcome to "" while a menu choice or webhook outcome has no next step yet. */
export type Flow = Required<Pick<StoredFlow, "name" | "start" | "steps">> & { display_name?: string };

export const STEPS_MAX = 200;

/** Looks up a key that a user chose: `constructor` is a valid name for a step and for an outcome. */
export function own<T>(record: Record<string, T> | undefined, key: string): T | undefined {
  return record && Object.hasOwn(record, key) ? record[key] : undefined;
}

export function without<T>(record: Record<string, T>, key: string): Record<string, T> {
  return Object.fromEntries(Object.entries(record).filter(([other]) => other !== key));
}

export function fromStored({ name = "", display_name, start = "", steps = {} }: StoredFlow): Flow {
  return { name, display_name: display_name ?? undefined, start, steps };
}

/** Compares JSON values regardless of the order of their keys. */
export function isSame(a: unknown, b: unknown): boolean {
  const sorted = (_: string, value: unknown) =>
    value && typeof value === "object" && !Array.isArray(value)
      ? Object.fromEntries(Object.entries(value).sort(([x], [y]) => (x < y ? -1 : 1)))
      : value;
  return JSON.stringify(a, sorted) === JSON.stringify(b, sorted);
}

export function putStep(flow: Flow, name: string, step: Step): Flow {
  return { ...flow, start: flow.start || name, steps: { ...flow.steps, [name]: step } };
}

/** Replaces a step's transitions. Like the server, it omits an empty `then`. */
export function withThen(step: Step, then: Record<string, string>): Step {
  const next: Step = { ...step, then };
  if (Object.keys(then).length === 0) delete next.then;
  return next;
}

export function mapSteps(flow: Flow, change: (step: Step, name: string) => [string, Step]): Flow {
  return { ...flow, steps: Object.fromEntries(Object.entries(flow.steps).map(([name, step]) => change(step, name))) };
}

export function renameStep(flow: Flow, from: string, to: string): Flow {
  const renamed = (name: string) => (name === from ? to : name);
  const next = mapSteps(flow, (step, name) => {
    const then = Object.entries(step.then ?? {}).map(([outcome, target]) => [outcome, renamed(target)]);
    return [renamed(name), withThen(step, Object.fromEntries(then))];
  });
  return { ...next, start: renamed(flow.start) };
}

/** Returns `base`, or the first of `base-2`, `base-3`, … that is not taken. */
export function freeName(base: string, taken: string[]): string {
  const stem = base.replace(/-\d+$/, "").slice(0, 58);
  let name = base;
  for (let count = 2; taken.includes(name); count++) name = `${stem}-${count}`;
  return name;
}

export function stepNameError(name: string, others: string[]): string | undefined {
  if (!/^[\w-]{1,63}$/.test(name)) return t("Use 1 to 63 letters, digits, hyphens and underscores, without spaces.");
  return others.includes(name) ? t("Another step has this name.") : undefined;
}

/** The steps that a call can reach, each after the steps that lead to it. */
export function reachable(flow: Flow): string[] {
  const [seen, finished] = [new Set<string>(), [] as string[]];
  const visit = (name: string) => {
    const step = own(flow.steps, name);
    if (!step || seen.has(name)) return;
    seen.add(name);
    Object.values(step.then ?? {})
      .reverse()
      .forEach(visit);
    finished.push(name);
  };
  visit(flow.start);
  return finished.reverse();
}

/** All steps in reading order: the reachable ones first. */
export function orderedSteps(flow: Flow): [string, Step][] {
  const order = [...new Set([...reachable(flow), ...Object.keys(flow.steps)])];
  return Object.entries(flow.steps).sort(([a], [b]) => order.indexOf(a) - order.indexOf(b));
}
