import { Checkbox, Group, Text, TextInput } from "@mantine/core";
import { useState } from "react";
import { t } from "../../i18n";
import { describeHoliday } from "../model/hours";
import type { FieldProps } from "./props";
import { AddButton, Row, Rows } from "./Rows";

export function HolidaysField({ label, error, value, onChange }: FieldProps<string[]>) {
  const [date, setDate] = useState("");
  const [isYearly, setYearly] = useState(false);
  const add = () => {
    onChange([...new Set([...value, isYearly ? date.slice("2027-".length) : date])]);
    setDate("");
  };
  return (
    <Rows label={label} error={error}>
      {value.map((entry, index) => (
        <Row key={index} name={describeHoliday(entry)} onRemove={() => onChange(value.toSpliced(index, 1))}>
          <Text size="sm">{describeHoliday(entry)}</Text>
        </Row>
      ))}
      <Group gap="xs" wrap="nowrap">
        <TextInput
          flex={1}
          size="xs"
          type="date"
          max="9999-12-31"
          aria-label={t("Date of the holiday")}
          value={date}
          onChange={(event) => setDate(event.currentTarget.value)}
        />
        <Checkbox size="xs" label={t("Every year")} checked={isYearly} onChange={() => setYearly(!isYearly)} />
      </Group>
      <AddButton onClick={add} disabled={!date}>
        {t("Add holiday")}
      </AddButton>
    </Rows>
  );
}
