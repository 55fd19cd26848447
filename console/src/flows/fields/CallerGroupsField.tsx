import { Group, TagsInput, Text, TextInput } from "@mantine/core";
import { useState } from "react";
import { t } from "../../i18n";
import { PATTERNS_HELP, groupNameError } from "../../pbx/callers/patterns";
import { toName } from "../../pbx/names";
import { without } from "../model/flow";
import { type Pairs, splitList } from "../model/kind";
import type { FieldProps } from "./props";
import { AddButton, Row, Rows } from "./Rows";

/** The groups of a `caller` step. The patterns of a group are one text, with commas. */
export function CallerGroupsField({ label, error, value, onChange }: FieldProps<Pairs>) {
  const [typed, setTyped] = useState("");
  const name = toName(typed);
  const nameError = groupNameError(name, Object.keys(value));
  const add = () => {
    onChange({ ...value, [name]: "" });
    setTyped("");
  };
  return (
    <Rows label={label} error={error}>
      <Text size="xs" c="dimmed">
        {PATTERNS_HELP}
      </Text>
      {Object.entries(value).map(([key, patterns]) => (
        <Row key={key} name={key} onRemove={() => onChange(without(value, key))}>
          <TagsInput
            size="xs"
            label={key}
            value={splitList(patterns)}
            onChange={(next) => onChange({ ...value, [key]: next.join(", ") })}
          />
        </Row>
      ))}
      <Group gap="xs" wrap="nowrap" align="start">
        <TextInput
          flex={1}
          size="xs"
          aria-label={t("Name of the group")}
          placeholder={t("Name of the group")}
          error={name && nameError}
          value={typed}
          onChange={(event) => setTyped(event.currentTarget.value)}
          onKeyDown={(event) => event.key === "Enter" && !nameError && add()}
        />
        <AddButton onClick={add} disabled={Boolean(nameError)}>
          {t("Add")}
        </AddButton>
      </Group>
    </Rows>
  );
}
