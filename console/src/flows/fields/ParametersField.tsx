import { Group, Text, TextInput } from "@mantine/core";
import { useState } from "react";
import { without } from "../model/flow";
import type { Pairs } from "../model/kind";
import type { FieldProps } from "./props";
import { AddButton, Row, Rows } from "./Rows";

const PARAMETERS_MAX = 20;

type Props = Omit<FieldProps<Pairs>, "onChange"> & { onChange: (value?: Pairs) => void };

/** The named texts that a bot gets when its stream starts. */
export function ParametersField({ label, error, value, onChange }: Props) {
  const [typed, setTyped] = useState("");
  const [name, count] = [typed.trim(), Object.keys(value).length];
  const isAddable = name !== "" && !Object.hasOwn(value, name) && count < PARAMETERS_MAX;
  const add = () => {
    onChange({ ...value, [name]: "" });
    setTyped("");
  };
  return (
    <Rows label={label} error={error}>
      <Text size="xs" c="dimmed">
        The bot also gets the caller's number and the called number.
      </Text>
      {Object.entries(value).map(([key, text]) => (
        <Row key={key} name={`parameter ${key}`} onRemove={() => onChange(count > 1 ? without(value, key) : undefined)}>
          <TextInput
            size="xs"
            label={key}
            placeholder="Value"
            value={text}
            onChange={(event) => onChange({ ...value, [key]: event.currentTarget.value })}
          />
        </Row>
      ))}
      <Group gap="xs" wrap="nowrap">
        <TextInput
          flex={1}
          size="xs"
          aria-label="Name of a new parameter"
          placeholder="Name, such as language"
          value={typed}
          onChange={(event) => setTyped(event.currentTarget.value)}
          onKeyDown={(event) => event.key === "Enter" && isAddable && add()}
        />
        <AddButton onClick={add} disabled={!isAddable}>
          Add
        </AddButton>
      </Group>
    </Rows>
  );
}
