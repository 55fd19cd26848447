import { Group, Text, TextInput } from "@mantine/core";
import { useState } from "react";
import { t } from "../../i18n";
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
        {t("The bot also gets the caller's number and the called number.")}
      </Text>
      {Object.entries(value).map(([key, text]) => (
        <Row
          key={key}
          name={t("parameter {key}", { key })}
          onRemove={() => onChange(count > 1 ? without(value, key) : undefined)}
        >
          <TextInput
            size="xs"
            label={key}
            placeholder={t("Value")}
            value={text}
            onChange={(event) => onChange({ ...value, [key]: event.currentTarget.value })}
          />
        </Row>
      ))}
      <Group gap="xs" wrap="nowrap">
        <TextInput
          flex={1}
          size="xs"
          aria-label={t("Name of a new parameter")}
          placeholder={t("Name, such as language")}
          value={typed}
          onChange={(event) => setTyped(event.currentTarget.value)}
          onKeyDown={(event) => event.key === "Enter" && isAddable && add()}
        />
        <AddButton onClick={add} disabled={!isAddable}>
          {t("Add")}
        </AddButton>
      </Group>
    </Rows>
  );
}
