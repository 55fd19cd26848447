// A step's outcomes, and the edits that connect them to next steps.

import { t } from "../../i18n";
import { kindOf, valuesOf } from "./catalogue";
import { type Flow, mapSteps, own, putStep, type Step, without, withThen } from "./flow";

export interface Outcome {
  key: string;
  label: string;
  /** The next step, or "" if there is none. */
  next: string;
  /** The user named the outcome, and it exists only as an entry of `then`. */
  isCustom: boolean;
  /** The outcome whose next step applies while this one has none. */
  fallback?: string;
}

export function outcomeLabel(step: Step, key: string): string {
  const kind = kindOf(step);
  return own(kind.outcomes, key) ?? (kind.custom?.isDtmf ? t("Press {key}", { key }) : key);
}

const isSymbol = (key: string) => Number(/^[*#]/.test(key));
const byKey = (a: string, b: string) => isSymbol(a) - isSymbol(b) || a.localeCompare(b, "en", { numeric: true });

const namedOutcomes = (step: Step) => kindOf(step).named?.of(valuesOf(step)) ?? [];

export function outcomesOf(step: Step): Outcome[] {
  const kind = kindOf(step);
  const named = namedOutcomes(step);
  const fixed = [...named, ...Object.keys(kind.outcomes)];
  const custom = Object.keys(step.then ?? {}).filter((key) => !fixed.includes(key));
  const impossible = kind.impossible?.(valuesOf(step)) ?? [];
  const shown = fixed.filter((key) => !impossible.includes(key) || own(step.then, key));
  return [...custom.sort(byKey), ...shown].map((key) => ({
    key,
    label: outcomeLabel(step, key),
    next: own(step.then, key) ?? "",
    isCustom: !fixed.includes(key),
    fallback: named.includes(key) ? kind.named?.fallback : own(kind.fallbacks, key),
  }));
}

/** With "" as `next`, the outcome is disconnected. A custom outcome then stays, so that it can be connected again. */
function withNext(step: Step, outcome: string, next: string): Step {
  const isFixed = Object.hasOwn(kindOf(step).outcomes, outcome) || namedOutcomes(step).includes(outcome);
  const isKept = next !== "" || !isFixed;
  return withThen(step, isKept ? { ...step.then, [outcome]: next } : without(step.then ?? {}, outcome));
}

export function connect(flow: Flow, name: string, outcome: string, next: string): Flow {
  const step = own(flow.steps, name);
  return step ? putStep(flow, name, withNext(step, outcome, next)) : flow;
}

export function withoutOutcome(step: Step, outcome: string): Step {
  return withThen(step, without(step.then ?? {}, outcome));
}

/** Removes a step and disconnects the outcomes that lead to it. */
export function removeStep(flow: Flow, gone: string): Flow {
  const rest = { ...flow, start: flow.start === gone ? "" : flow.start, steps: without(flow.steps, gone) };
  return mapSteps(rest, (step, name) => {
    const cut = outcomesOf(step).filter(({ next }) => next === gone);
    return [name, cut.reduce((changed, { key }) => withNext(changed, key, ""), step)];
  });
}
