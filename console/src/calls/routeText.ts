// A line of the route tester in the console's words.

import type { Schemas } from "../api";
import { KINDS } from "../flows/model/catalogue";
import { own } from "../flows/model/flow";
import { endingOf } from "../flows/model/transcript";
import { t } from "../i18n";
import { isStaffReading } from "../i18n/language";
import type { Naming } from "../i18n/server/reword";
import { LOCATED_BY } from "../i18n/server/route";
import { formatPhone, humanize } from "../kit";
import { bareText, findingText } from "../pbx/numbers/route/stops";

const outcomeText = (outcome: string) =>
  Object.values(KINDS)
    .map((kind) => own(kind.outcomes, outcome))
    .find(Boolean) ?? humanize(outcome);

/** The provider's staff need the names of rate decks and tenants, which the wordings of these steps leave out. */
const DETAILED = ["block", "carrier", "price"];

export function routeText({ step, found, message }: Schemas["StepView"], name: Naming): string {
  if (isStaffReading() && DETAILED.includes(step)) return found;
  const [outcome, end] = endingOf(message);
  if (outcome) return end ? t("The call ends.") : t("Result: {outcome}", { outcome: outcomeText(outcome) });
  const text = findingText(message, name) ?? formatPhone(bareText(message).replaceAll("`", ""));
  const { location, located_by } = message.params;
  return location ? `${name.of("location", String(location))} (${LOCATED_BY[String(located_by)]}): ${text}` : text;
}
