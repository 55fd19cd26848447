// A line of the route tester in the console's words.

import type { Schemas } from "../api";
import { KINDS } from "../flows/model/catalogue";
import { own } from "../flows/model/flow";
import { t } from "../i18n";
import { isStaffReading } from "../i18n/language";
import { formatPhone, humanize } from "../kit";
import { withNames } from "../kit/names";
import { type Naming, findingText } from "../pbx/numbers/route/stops";

const outcomeText = (outcome: string) =>
  Object.values(KINDS)
    .map((kind) => own(kind.outcomes, outcome))
    .find(Boolean) ?? humanize(outcome);

/** The provider's staff need the names of rate decks and tenants, which the wordings of these steps leave out. */
const DETAILED = ["block", "carrier", "price"];

export function routeText({ step, found }: Schemas["StepView"], name: Naming): string {
  if (isStaffReading() && DETAILED.includes(step)) return found;
  const word = (text: string) => findingText(text, name) ?? formatPhone(withNames(text.replaceAll("`", ""), name.of));
  const [, head = "", rest] = /^(.*?): (.*)$/s.exec(found) ?? [];
  if (!rest) return word(found);
  if (step === "class") return `${humanize(head)}: ${word(rest)}`;
  const [, location, by = ""] = (step === "location" && /^(\S+) \((.*)\)$/.exec(head)) || [];
  if (location) return `${name.of("location", location)} (${word(by)}): ${word(rest)}`;
  if (step !== "flow") return word(found);
  const [, outcome, end] = /^ends with ([^\s,]+)(, and the call ends)?$/.exec(rest) ?? [];
  if (!outcome) return word(rest);
  return end ? t("The call ends.") : t("Result: {outcome}", { outcome: outcomeText(outcome) });
}
