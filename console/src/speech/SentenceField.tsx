// The free text that a "Say" step speaks by text-to-speech.

import { Button, Group, Stack, Text, Textarea } from "@mantine/core";
import type { FieldProps } from "../flows/fields/props";
import { t } from "../i18n";
import { useSpeech } from "./shared";

type Props = FieldProps<string> & { tenant: string; variables: string[] };

export function SentenceField({ tenant, variables, onChange, ...input }: Props) {
  const { speaks } = useSpeech(tenant);
  return (
    <Stack gap={6}>
      <Textarea
        {...input}
        autosize
        minRows={2}
        maxLength={1000}
        onChange={(event) => onChange(event.currentTarget.value)}
      />
      {variables.length > 0 && (
        <Group gap={6}>
          {variables.map((name) => (
            <Button key={name} size="compact-xs" variant="default" onClick={() => onChange(`${input.value}{${name}}`)}>
              {t("Insert {name}", { name })}
            </Button>
          ))}
        </Group>
      )}
      {speaks === false && (
        <Text size="xs" c={input.value ? "var(--tone-warning)" : "dimmed"}>
          {t("Text-to-speech is off. Turn it on under “Language and speech”.")}
        </Text>
      )}
    </Stack>
  );
}
