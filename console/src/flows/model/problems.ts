// Finds what is wrong with a flow while it is edited. The server has the last word: see refusal.ts.

import { t } from "../../i18n";
import { hoursError } from "../../pbx/calendar/calendar";
import { durationMs } from "../../kit";
import { patternsError } from "../../pbx/callers/patterns";
import { fieldsOf, kindOf, valuesOf, variablesOf } from "./catalogue";
import { describeDuration } from "./duration";
import { type Flow, orderedSteps, own, reachable, type Step, STEPS_MAX } from "./flow";
import { type Field, isEmpty, list, pairs, splitList, text, type Value } from "./kind";
import { outcomesOf } from "./outcomes";
import { parseSpeech } from "./speech";

export interface FlowProblem {
  message: string;
  step?: string;
  field?: string;
  outcome?: string;
  /** A warning does not prevent saving. */
  isWarning?: boolean;
}

function unsetVariable(used: string[], variables: string[]): string | undefined {
  const missing = used.find((name) => !variables.includes(name));
  return missing && t("No step sets the variable “{missing}”.", { missing });
}

function fieldError(field: Field, value: Value, variables: string[]): string | undefined {
  if (isEmpty(value)) return field.required;
  if (field.most && list(value).length > field.most)
    return t("{label} can have at most {most} entries.", { label: field.label, most: field.most });
  switch (field.type) {
    case "text":
    case "tags":
      return [value].flat().every((entry) => field.pattern?.test(text(entry)) ?? true) ? undefined : field.hint;
    case "integer":
      if (Number(value) < field.min)
        return t("{label} must be at least {min}.", { label: field.label, min: field.min });
      return Number(value) > field.max
        ? t("{label} must be at most {max}.", { label: field.label, max: field.max })
        : undefined;
    case "duration": {
      const length = durationMs(text(value));
      if (length >= durationMs(field.min) && length <= durationMs(field.max)) return undefined;
      return t("{label} must be {min} to {max}.", {
        label: field.label,
        min: describeDuration(field.min),
        max: describeDuration(field.max),
      });
    }
    case "callerGroups":
      return Object.values(pairs(value)).map(splitList).map(patternsError).find(Boolean);
    case "hours":
      return hoursError(list(value));
    case "variables":
      return unsetVariable(list(value), variables);
    case "sentence": {
      const used = [...text(value).matchAll(/\{([^{}:]+)[:}]/g)].map(([, name = ""]) => name);
      return unsetVariable(used, variables);
    }
    case "speech": {
      const used = parseSpeech(text(value)).flatMap((part) => ("variable" in part ? [part.variable] : []));
      return unsetVariable(used, variables);
    }
  }
}

/** The rules that involve more than one field. */
function combinedProblems(step: Step): FlowProblem[] {
  if (step.say && !step.say.text && !step.say.speak?.trim()) {
    return [{ field: "text", message: t("Add a prompt or a variable.") }];
  }
  if (step.collect && (step.collect.least ?? 1) > (step.collect.most ?? 20)) {
    return [{ field: "least", message: t("The minimum must not exceed the maximum.") }];
  }
  const impossible = kindOf(step).impossible?.(valuesOf(step)) ?? [];
  const stale = impossible.filter((outcome) => own(step.then, outcome));
  if (stale.length > 0)
    return stale.map((outcome) => ({ outcome, message: t("Disconnect this outcome: it cannot occur.") }));
  if (!step.menu) return [];
  const lengths = outcomesOf(step).flatMap(({ isCustom, key }) => (isCustom ? [key.length] : []));
  if (step.menu.direct_dial && step.menu.secret)
    return [{ field: "direct_dial", message: t("A menu of PINs cannot dial extensions.") }];
  if (lengths.length === 0 && !step.menu.direct_dial) return [{ message: t("Add at least one choice to the menu.") }];
  const longest = Math.max(0, ...lengths);
  const isTooShort = (step.menu.digits ?? longest) < longest;
  return isTooShort ? [{ field: "digits", message: t("The longest choice has {longest} digits.", { longest }) }] : [];
}

function stepProblems(step: Step, variables: string[]): FlowProblem[] {
  const values = valuesOf(step);
  const fields = fieldsOf(step).flatMap((field) => {
    const message = fieldError(field, values[field.key], variables);
    return message ? [{ field: field.key, message }] : [];
  });
  const loose = outcomesOf(step)
    .filter(({ isCustom, next }) => isCustom && !next && kindOf(step).custom)
    .map(({ key, label }) => ({ outcome: key, message: t("Connect “{label}” to a step, or remove it.", { label }) }));
  return [...fields, ...loose, ...combinedProblems(step)];
}

export function findProblems(flow: Flow): FlowProblem[] {
  const steps = orderedSteps(flow);
  if (steps.length === 0) return [{ message: t("Add a step to the call flow.") }];
  const [variables, reached] = [variablesOf(flow), new Set(reachable(flow))];
  const problems = steps.flatMap(([name, step]) => {
    const found = stepProblems(step, variables);
    if (reached.size > 0 && !reached.has(name))
      found.push({ message: t("No call reaches this step."), isWarning: true });
    return found.map((problem) => ({ ...problem, step: name }));
  });
  const general: FlowProblem[] = [];
  if (!own(flow.steps, flow.start)) general.push({ field: "start", message: t("Choose the first step.") });
  if (steps.length > STEPS_MAX)
    general.push({ message: t("A call flow can have at most {stepsMax} steps.", { stepsMax: STEPS_MAX }) });
  return [...general, ...problems];
}

export const errorsOf = (problems: FlowProblem[]) => problems.filter(({ isWarning }) => !isWarning);
