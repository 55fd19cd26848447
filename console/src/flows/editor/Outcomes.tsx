// A "Next step" select for each outcome of a step: the way to connect steps without a pointer.

import { ActionIcon, Button, Group, Select, Stack, TextInput } from "@mantine/core";
import { X } from "lucide-react";
import { type FormEvent, useState } from "react";
import { t } from "../../i18n";
import { GROUPS, kindOf } from "../model/catalogue";
import { orderedSteps, type Step } from "../model/flow";
import type { CustomOutcomes } from "../model/kind";
import { type Outcome, outcomeLabel, outcomesOf } from "../model/outcomes";
import { useEditor } from "./useEditor";

/** Options that are no step start with a character that no step name has. */
const NONE = "@none";
const NEW_STEPS = GROUPS.flatMap(({ kinds }) => kinds).map((kind) => ({ value: `@${kind.key}`, kind }));

/** What happens while the outcome has no next step. */
function unconnectedLabel(step: Step, { key, fallback, isCustom }: Outcome): string {
  if (isCustom) return t("Not connected");
  return fallback && step.then?.[fallback]
    ? t("Same as {step}", { step: outcomeLabel(step, fallback) })
    : (kindOf(step).unconnected?.(key) ?? t("End the call"));
}

function NextStep({ name, step, outcome }: { name: string; step: Step; outcome: Outcome }) {
  const { flow, problems, actions, isReadOnly } = useEditor();
  const origin = { step: name, outcome: outcome.key };
  const choose = (value: string | null) => {
    const added = NEW_STEPS.find((option) => option.value === value);
    if (added) actions.add(added.kind, undefined, origin);
    else if (value) actions.connect(origin, value === NONE ? "" : value);
  };
  return (
    <Group gap={4} wrap="nowrap" align="start">
      <Select
        flex={1}
        label={t("Next step for {label}", { label: outcome.label })}
        data={[
          { value: NONE, label: unconnectedLabel(step, outcome) },
          { group: t("Steps"), items: orderedSteps(flow).map(([other]) => other) },
          {
            group: t("Add a step"),
            items: NEW_STEPS.map(({ value, kind }) => ({ value, label: t("New: {label}", { label: kind.label }) })),
          },
        ]}
        value={outcome.next || NONE}
        onChange={choose}
        allowDeselect={false}
        readOnly={isReadOnly}
        error={problems.find((problem) => problem.step === name && problem.outcome === outcome.key)?.message}
      />
      {outcome.isCustom && !isReadOnly && (
        <ActionIcon
          variant="subtle"
          color="gray"
          mt={29}
          aria-label={t("Remove {label}", { label: outcome.label })}
          onClick={() => actions.removeOutcome(origin)}
        >
          <X size={16} />
        </ActionIcon>
      )}
    </Group>
  );
}

function NewOutcome({ name, step, custom }: { name: string; step: Step; custom: CustomOutcomes }) {
  const { actions } = useEditor();
  const [typed, setTyped] = useState("");
  const [error, setError] = useState<string>();
  const add = (event: FormEvent) => {
    event.preventDefault();
    const outcome = typed.trim();
    if (!custom.pattern.test(outcome)) return setError(custom.hint);
    if (outcomesOf(step).some(({ key }) => key === outcome)) return setError(t("The step already has this outcome."));
    actions.connect({ step: name, outcome }, "");
    setTyped("");
  };
  return (
    <form onSubmit={add}>
      <Group gap="xs" wrap="nowrap" align="start">
        <TextInput
          flex={1}
          label={custom.label}
          placeholder={custom.placeholder}
          value={typed}
          error={error}
          onChange={(event) => {
            setTyped(event.currentTarget.value);
            setError(undefined);
          }}
        />
        <Button type="submit" variant="default" mt={25}>
          {t("Add")}
        </Button>
      </Group>
    </form>
  );
}

export function Outcomes({ name, step }: { name: string; step: Step }) {
  const { isReadOnly } = useEditor();
  const { custom } = kindOf(step);
  const select = (outcome: Outcome) => <NextStep key={outcome.key} name={name} step={step} outcome={outcome} />;
  const outcomes = outcomesOf(step);
  return (
    <Stack gap="sm">
      {outcomes.filter(({ isCustom }) => isCustom).map(select)}
      {custom && !isReadOnly && <NewOutcome name={name} step={step} custom={custom} />}
      {outcomes.filter(({ isCustom }) => !isCustom).map(select)}
    </Stack>
  );
}
