// Where a queue sends the callers whom no agent takes.

import type { Schemas } from "../../api";
import { t } from "../../i18n";
import { FieldRow, type FormErrors, Section, SelectField, toE164 } from "../../kit";
import { externalError } from "../ring-groups/Members";
import { toBranch, toOverflow } from "../ring-groups/ringGroup";
import type { Branch } from "../routing/branch";
import { BranchFields } from "../routing/BranchFields";
import type { Queue } from "./queue";

const FIELDS = ["overflow", "full", "unstaffed", "exit"] as const;
const KEYS = [..."0123456789*#"].map((key) => ({ value: key, label: key }));

type Field = (typeof FIELDS)[number];
type Branches = Record<Field, Branch>;
type Values = Branches & Pick<Queue, "exit_key" | "calls_back">;
type Rules = Schemas["DialRules"] | null | undefined;

export const toBranches = (queue: Queue) =>
  Object.fromEntries(FIELDS.map((field) => [field, toBranch(queue[field])])) as Branches;

/** The exit's destination goes with its key. */
const branchOf = (values: Values, field: Field): Branch =>
  field === "exit" && !values.exit_key ? { action: "none" } : values[field];

export function destinationErrors(values: Values, rules: Rules): FormErrors {
  const { exit_key, calls_back, exit, overflow } = values;
  const numbers = FIELDS.map((field) => {
    const { action, target = "" } = branchOf(values, field);
    return [`${field}.target`, action === "number" && externalError(toE164(target, rules))];
  });
  return {
    ...Object.fromEntries(numbers),
    exit_key: exit_key === "1" && calls_back && t("Key 1 requests a callback."),
    exit: Boolean(exit_key) && exit.action === "none" && overflow.action === "none" && t("Choose a destination."),
  };
}

/** The API keeps an omitted value, and removes an empty one. */
export const destinationsBody = (values: Values, saved: Queue, rules: Rules) => ({
  ...Object.fromEntries(
    FIELDS.map((field) => [field, toOverflow(branchOf(values, field), rules) ?? (saved[field] && {})]),
  ),
  exit_key: values.exit_key ?? (saved.exit_key && ""),
});

export function Destinations({ values, saved }: { values: Values; saved: Branches }) {
  const inherited = values.overflow.action === "none" ? undefined : t("As after the maximum wait");
  const branch = (name: Field, label: string, noneLabel?: string) => (
    <BranchFields {...{ name, label, noneLabel }} saved={saved[name]} isOverflow />
  );
  return (
    <Section title={t("Fallback")} description={t("In a call flow, the queue's next steps take precedence.")}>
      {branch("overflow", t("After the maximum wait"))}
      {branch("full", t("If the queue is full"), inherited ?? t("Busy signal"))}
      {branch("unstaffed", t("If no agent is logged in"), inherited ?? t("Keep waiting"))}
      <FieldRow>
        <SelectField
          name="exit_key"
          label={t("Exit key")}
          description={t("A caller presses it to leave. Name it in the periodic message.")}
          placeholder={t("None")}
          options={KEYS}
          clearable
        />
      </FieldRow>
      {values.exit_key && branch("exit", t("After the exit key"), inherited ?? t("None"))}
    </Section>
  );
}
