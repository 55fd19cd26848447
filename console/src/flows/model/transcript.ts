// Turns the server's transcript of a simulated call into visits to steps, and the path through the graph.

import type { Message, Schemas } from "../../api";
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

/** The outcome, if the finding is the end of a step, and whether the call ends with it. */
export const endingOf = ({ code, params }: Message): [outcome?: string, endsCall?: boolean] =>
  code === "step_ends" || code === "call_ends" ? [String(params.outcome), code === "call_ends"] : [];

export function visitsOf(
  flow: Flow,
  transcript: Schemas["StepView"][],
  word: (found: Message) => string | undefined,
): Visit[] {
  const visits: Visit[] = [];
  for (const { step: name, message } of transcript) {
    let visit = visits.at(-1);
    if (!visit || visit.step !== name || visit.outcome) visits.push((visit = { step: name, lines: [] }));
    const step = own(flow.steps, name);
    const [outcome, end] = endingOf(message);
    if (!outcome || !step) {
      visit.lines.push(word(message) ?? sentence(message.text));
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
