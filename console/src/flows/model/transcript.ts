// Turns the server's transcript of a simulated call into visits to steps, and the path through the graph.

import type { Schemas } from "../../api";
import { t } from "../../i18n";
import { type Flow, own } from "./flow";
import { outcomeLabel, outcomesOf } from "./outcomes";
import { sentence } from "./refusal";

export interface Visit {
  step: string;
  lines: string[];
  /** The label of the outcome with which the step ended. */
  outcome?: string;
  /** The key of the outcome whose connection the call followed. */
  followed?: string;
}

export function visitsOf(
  flow: Flow,
  transcript: Schemas["StepView"][],
  word: (found: string) => string | undefined,
): Visit[] {
  const visits: Visit[] = [];
  for (const { step: name, found } of transcript) {
    let visit = visits.at(-1);
    if (!visit || visit.step !== name || visit.outcome) visits.push((visit = { step: name, lines: [] }));
    const step = own(flow.steps, name);
    const [, outcome, end] = /^ends with ([^\s,]+)(, and the call ends)?$/.exec(found) ?? [];
    if (!outcome || !step) {
      visit.lines.push(word(found) ?? sentence(found));
      continue;
    }
    if (!step.hangup) visit.outcome = outcomeLabel(step, outcome);
    if (end) visit.lines.push(t("The call ends."));
    const taken = outcomesOf(step).find(({ key }) => key === outcome);
    // A webhook's outcome that the step does not list counts as a failure.
    if (!end) visit.followed = taken?.next ? outcome : (taken?.fallback ?? "failed");
  }
  return visits;
}
