// Compares the edited flow with the saved one, in the words of the forms.

import { t } from "../../i18n";
import type { Names } from "../../kit/names";
import { holidayLabel } from "../../pbx/calendar/calendar";
import { fieldsOf, kindOf, shownValuesOf } from "./catalogue";
import { describeDuration } from "./duration";
import { type Flow, isSame, orderedSteps, own, type Step } from "./flow";
import { type Field, isEmpty, list, pairs, text, type Value } from "./kind";
import { outcomesOf } from "./outcomes";
import { describeSpeech } from "./speech";

export interface Difference {
  label: string;
  before?: string;
  after?: string;
}

export interface StepChange {
  name: string;
  step: Step;
  status: "added" | "changed" | "removed";
  differences: Difference[];
}

export function describeValue(field: Field, given: Value): string | undefined {
  const value = isEmpty(given) ? field.fallback : given;
  if (field.type === "switch") return value ? t("On") : t("Off");
  if (value === undefined) return undefined;
  if (field.type === "duration") return describeDuration(text(value));
  if (field.type === "choice") return own(field.options, text(value));
  if (field.type === "speech") return describeSpeech(text(value));
  if (field.type === "holidays") return list(value).map(holidayLabel).join("; ");
  if (field.type === "parameters" || field.type === "callerGroups")
    return Object.entries(pairs(value))
      .map((pair) => pair.join(": "))
      .join(", ");
  return Array.isArray(value) ? value.join(", ") : String(value);
}

/** A step's settings and transitions, by label. */
function factsOf(step: Step | undefined, names: Names): Map<string, string | undefined> {
  if (!step) return new Map();
  const values = shownValuesOf(step, names);
  return new Map([
    ...fieldsOf(step).map((field) => [field.label, describeValue(field, values[field.key])] as const),
    ...outcomesOf(step).map(({ label, next }) => [t("Next step for {label}", { label }), next || undefined] as const),
  ]);
}

function differences(old: Step | undefined, step: Step, names: Names): Difference[] {
  const [before, after] = [factsOf(old, names), factsOf(step, names)];
  const kind = old ? [{ label: t("Kind of step"), before: kindOf(old).label, after: kindOf(step).label }] : [];
  const labels = [...new Set([...after.keys(), ...before.keys()])];
  const all = [...kind, ...labels.map((label) => ({ label, before: before.get(label), after: after.get(label) }))];
  return all.filter((row) => row.before !== row.after);
}

export function stepChanges(saved: Flow | undefined, flow: Flow, names: Names): StepChange[] {
  const present = orderedSteps(flow).flatMap(([name, step]): StepChange[] => {
    const old = own(saved?.steps, name);
    const found = isSame(old, step) ? [] : differences(old, step, names);
    // Two resources can have the same display name, so the keys decide whether the step has changed.
    const isUnchanged = old && (isSame(old, step) || differences(old, step, (_, key) => key).length === 0);
    return isUnchanged ? [] : [{ name, step, status: old ? "changed" : "added", differences: found }];
  });
  const removed = Object.entries(saved?.steps ?? {})
    .filter(([name]) => !own(flow.steps, name))
    .map(([name, step]): StepChange => ({ name, step, status: "removed", differences: [] }));
  return [...present, ...removed];
}
