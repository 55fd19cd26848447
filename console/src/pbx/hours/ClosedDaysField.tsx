// The rows of a holiday list's own days.

import { Button, Group, Input, Paper, Select, Stack } from "@mantine/core";
import { Plus } from "lucide-react";
import { language, t } from "../../i18n";
import { FieldRow, NumberField, SelectField, TextField, useField } from "../../kit";
import { type DaysRow, EVERY_MONTH, MONTHS, type Repeat, WEEKDAYS } from "./closedDays";

const options = (labels: Record<string, string>) => Object.entries(labels).map(([value, label]) => ({ value, label }));

const REPEATS = options({
  once: t("Once"),
  yearly: t("Every year"),
  weekday: t("On a weekday of a month"),
  easter: t("Around Easter"),
});
const ORDINALS = options({
  first: t("First|weekday"),
  second: t("Second|weekday"),
  third: t("Third|weekday"),
  fourth: t("Fourth|weekday"),
  fifth: t("Fifth|weekday"),
  last: t("Last|weekday"),
});
// 1 January 2024 is a Monday.
const WEEKDAY_OPTIONS = WEEKDAYS.map((value, index) => ({
  value,
  label: new Date(2024, 0, 1 + index).toLocaleDateString(language, { weekday: "long" }),
}));
const MONTH_OPTIONS = [
  ...MONTHS.map((value, index) => ({
    value,
    label: new Date(2024, index).toLocaleDateString(language, { month: "long" }),
  })),
  { value: EVERY_MONTH, label: t("Every month") },
];

function When({ at, repeat }: { at: string; repeat: Repeat }) {
  if (repeat !== "weekday" && repeat !== "easter") {
    const input = repeat === "text" ? {} : { type: "date", max: "9999-12-31" };
    return (
      <FieldRow>
        <TextField {...input} name={`${at}.first`} label={t("First day")} required />
        <TextField {...input} name={`${at}.last`} label={t("Last day, if there are several")} />
      </FieldRow>
    );
  }
  return (
    <>
      {repeat === "weekday" && (
        <FieldRow columns={3}>
          <SelectField name={`${at}.nth`} label={t("Which one")} options={ORDINALS} required />
          <SelectField name={`${at}.weekday`} label={t("Weekday")} options={WEEKDAY_OPTIONS} required />
          <SelectField name={`${at}.month`} label={t("Month")} options={MONTH_OPTIONS} required />
        </FieldRow>
      )}
      <FieldRow>
        <NumberField
          name={`${at}.offset`}
          label={repeat === "easter" ? t("Days after Easter Sunday") : t("Days after that day")}
          placeholder="0"
          allowNegative
          min={-99}
          max={99}
        />
        <NumberField name={`${at}.length`} label={t("Number of days")} placeholder="1" min={1} max={99} />
      </FieldRow>
    </>
  );
}

export function ClosedDaysField({ name }: { name: string }) {
  const { value: rows = [], error, onChange } = useField<DaysRow[]>(name, { label: t("Other closed days") });
  const setRepeat = (index: number, repeat: Repeat) =>
    onChange(
      rows.map((row, at) =>
        at !== index ? row : row.repeat === "text" ? { name: row.name, repeat } : { ...row, repeat },
      ),
    );
  return (
    <Stack gap="xs">
      {rows.map(({ repeat }, index) => (
        <Paper key={index} withBorder p="sm" role="group" aria-label={t("Closed days {number}", { number: index + 1 })}>
          <Stack gap="xs">
            <FieldRow>
              <TextField name={`${name}.${index}.name`} label={t("Occasion")} />
              <Select
                label={t("Repeats")}
                data={repeat === "text" ? [...REPEATS, { value: repeat, label: t("By a rule") }] : REPEATS}
                allowDeselect={false}
                value={repeat}
                onChange={(next) => setRepeat(index, next as Repeat)}
              />
            </FieldRow>
            <When at={`${name}.${index}`} repeat={repeat} />
            <Group justify="flex-end">
              <Button size="xs" variant="default" onClick={() => onChange(rows.filter((_, at) => at !== index))}>
                {t("Remove")}
              </Button>
            </Group>
          </Stack>
        </Paper>
      ))}
      {error && <Input.Error role="alert">{error}</Input.Error>}
      <Button
        variant="default"
        w="fit-content"
        leftSection={<Plus size={16} />}
        onClick={() => onChange([...rows, { repeat: "once" }])}
      >
        {t("Add closed days")}
      </Button>
    </Stack>
  );
}
