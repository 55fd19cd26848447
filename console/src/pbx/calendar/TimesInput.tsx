import { ActionIcon, Button, Group, Input, Paper, Stack, TextInput } from "@mantine/core";
import { Plus, Trash2, X } from "lucide-react";
import { type ReactNode, useState } from "react";
import { t } from "../../i18n";
import type { InputProps } from "../../kit";
import { DAYS, DayChips, dayRanges, describeHours, parseDays } from "../../kit/form/HoursInput";

interface Row {
  days: string[];
  times: string[];
}

/** Ranges of days with the same times become one row. */
function toRows(entries: string[]): Row[] {
  const [byRange, byTimes] = [new Map<string, string[]>(), new Map<string, string[]>()];
  for (const entry of entries) {
    const [range = "", time = ""] = entry.trim().split(/\s+/);
    byRange.set(range, [...(byRange.get(range) ?? []), time.padStart(5, "0")]);
  }
  for (const [range, times] of byRange) {
    const key = times.toSorted().join();
    byTimes.set(key, [...(byTimes.get(key) ?? []), ...parseDays(range)]);
  }
  return [...byTimes].map(([times, days]) => ({ days, times: times.split(",") }));
}

const toEntries = ({ days, times }: Row): string[] =>
  dayRanges(days).flatMap((range) => [...new Set(times)].filter(Boolean).map((time) => `${range} ${time}`));

/** Weekly times as text, such as "Mon–Fri 08:55, 15:15". */
export const describeTimes = (entries: string[] = []): string =>
  toRows(entries)
    .map(({ days, times }) => `${describeHours(dayRanges(days))} ${times.join(", ")}`)
    .join("; ");

function TimesRow({ row, onChange }: { row: Row; onChange: (row?: Row) => void }): ReactNode {
  const { days, times } = row;
  const time = (value: string, index: number): ReactNode => (
    <Group key={index} gap={0} wrap="nowrap">
      <TextInput
        type="time"
        aria-label={t("Time {number}", { number: index + 1 })}
        autoFocus={index > 0 && value === ""}
        value={value}
        onChange={(event) => onChange({ days, times: times.with(index, event.currentTarget.value) })}
      />
      {times.length > 1 && (
        <ActionIcon
          variant="subtle"
          color="gray"
          aria-label={t("Remove time {number}", { number: index + 1 })}
          onClick={() => onChange({ days, times: times.toSpliced(index, 1) })}
        >
          <X size={14} />
        </ActionIcon>
      )}
    </Group>
  );
  return (
    <Paper withBorder p="xs">
      <Group gap="xs" justify="space-between" wrap="nowrap" mb="xs">
        <DayChips value={days} onChange={(next) => onChange({ days: next, times })} />
        <ActionIcon variant="subtle" color="gray" aria-label={t("Remove these days")} onClick={() => onChange()}>
          <Trash2 size={16} />
        </ActionIcon>
      </Group>
      <Group gap="xs">
        {times.map(time)}
        <Button variant="default" size="xs" onClick={() => onChange({ days, times: [...times, ""] })}>
          {t("Add a time")}
        </Button>
      </Group>
    </Paper>
  );
}

const FIRST: Row = { days: DAYS.slice(0, 5), times: [""] };

/** Edits weekly times, such as `["Mon-Fri 08:55", "Mon-Fri 15:15"]`. */
export function TimesInput({ value, onChange, label, description, error }: InputProps<string[]>): ReactNode {
  // The entries cannot express a row without days, or an empty time, which occur while editing.
  const [edited, setEdited] = useState([FIRST]);
  const isCurrent = edited.flatMap(toEntries).join() === (value ?? []).join();
  const rows = isCurrent ? edited : toRows(value ?? []);
  const change = (next: Row[]): void => {
    setEdited(next);
    onChange(next.flatMap(toEntries));
  };
  const add = (): void => change([...rows, rows.length > 0 ? { ...FIRST, days: [] } : FIRST]);
  return (
    <Input.Wrapper {...{ label, description, error }} labelElement="div" role="group" aria-label={label}>
      <Stack gap="xs" my={4}>
        {rows.map((row, index) => (
          <TimesRow
            key={index}
            row={row}
            onChange={(next) => change(next ? rows.with(index, next) : rows.toSpliced(index, 1))}
          />
        ))}
        <Button variant="default" size="xs" w="fit-content" leftSection={<Plus size={14} />} onClick={add}>
          {t("Add days with other times")}
        </Button>
      </Stack>
    </Input.Wrapper>
  );
}
