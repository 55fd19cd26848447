// The prompts and variables that a "Say a value" step speaks, in order.

import { Group, NativeSelect, Text } from "@mantine/core";
import { t } from "../../i18n";
import { GreetingField } from "../../pbx/greetings/GreetingField";
import { FORMATS, formatSpeech, parseSpeech, type Part, PARTS_MAX } from "../model/speech";
import type { FieldProps } from "./props";
import { AddButton, Row, Rows } from "./Rows";

interface Choices {
  tenant: string;
  variables: string[];
}

function PartInput({ tenant, variables, part, onChange }: Choices & { part: Part; onChange: (part: Part) => void }) {
  if ("prompt" in part) {
    const choose = (prompt?: string | null) => prompt && onChange({ prompt });
    return <GreetingField tenant={tenant} label={t("Prompt")} value={part.prompt} onChange={choose} />;
  }
  return (
    <Group gap={6} grow wrap="nowrap">
      <NativeSelect
        label={t("Variable")}
        data={[...new Set([...variables, part.variable])]}
        value={part.variable}
        onChange={(event) => onChange({ ...part, variable: event.currentTarget.value })}
      />
      <NativeSelect
        label={t("Spoken as")}
        data={Object.entries(FORMATS).map(([value, label]) => ({ value, label }))}
        value={part.format}
        onChange={(event) => onChange({ ...part, format: event.currentTarget.value })}
      />
    </Group>
  );
}

export function SpeechField({ label, error, value, onChange, ...choices }: FieldProps<string> & Choices) {
  const parts = parseSpeech(value);
  const change = (next: Part[]) => onChange(formatSpeech(next));
  const [variable] = choices.variables;
  const isFull = parts.length >= PARTS_MAX;
  return (
    <Rows label={label} error={error}>
      {parts.map((part, index) => (
        <Row
          key={index}
          name={t("part {index}", { index: index + 1 })}
          onRemove={() => change(parts.toSpliced(index, 1))}
        >
          <PartInput {...choices} part={part} onChange={(next) => change(parts.with(index, next))} />
        </Row>
      ))}
      <Group gap={6}>
        <AddButton disabled={isFull} onClick={() => change([...parts, { prompt: "the-answer-is" }])}>
          {t("Add prompt")}
        </AddButton>
        <AddButton
          disabled={isFull || !variable}
          onClick={() => variable && change([...parts, { variable, format: "number" }])}
        >
          {t("Add variable")}
        </AddButton>
      </Group>
      {!variable && (
        <Text size="xs" c="dimmed">
          {t("A “Collect digits” step or a “Webhook” step sets a variable.")}
        </Text>
      )}
    </Rows>
  );
}
