import { ActionIcon, Button, Chip, Group, Input, Paper, Stack, Text, TextInput } from "@mantine/core";
import { Plus, Trash2 } from "lucide-react";
import { useState } from "react";
import { language, t, verbatim } from "../../i18n";
import type { InputProps } from "./DurationInput";

export const DAYS: readonly string[] = verbatim(["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"]);

/** 1 January 2024 was a Monday. */
const dayLabel = (day: string) =>
  new Date(2024, 0, 1 + DAYS.indexOf(day)).toLocaleDateString(language, { weekday: "short" });

interface Period {
  days: string[];
  from: string;
  to: string;
}

/** The days of "Mon" or "Fri-Mon". A range may wrap around the end of the week. */
export function parseDays(text: string): string[] {
  const indexOf = (name: string) => DAYS.findIndex((day) => day.toLowerCase() === name.toLowerCase());
  const [first = 0, last = first] = text.split("-").map(indexOf);
  return [...DAYS, ...DAYS].slice(first, first + ((last - first + 7) % 7) + 1);
}

/** Entries with the same times become one period. */
function toPeriods(entries: string[]): Period[] {
  const byTimes = new Map<string, string[]>();
  for (const entry of entries) {
    const [days = "", times = ""] = entry.trim().split(/\s+/);
    byTimes.set(times, [...(byTimes.get(times) ?? []), ...parseDays(days)]);
  }
  return [...byTimes].map(([times, days]) => {
    const [from = "", to = ""] = times.split("-").map((time) => time.padStart(5, "0"));
    return { days, from, to: to === "24:00" ? "00:00" : to };
  });
}

/** Opening hours as text, with the weekdays in the console's language. */
export function describeHours(entries: string[]): string {
  const translate = (word: string) => {
    const day = DAYS.find((name) => name.toLowerCase() === word.toLowerCase());
    return day ? dayLabel(day) : word;
  };
  return entries
    .join(", ")
    .replace(/[a-z]+/gi, translate)
    .replaceAll("-", "–");
}

/** Each run of consecutive days, such as "Mon-Wed" and "Fri". */
export function dayRanges(days: string[]): string[] {
  const runs = DAYS.map((day) => (days.includes(day) ? day : "|"))
    .join(" ")
    .split("|");
  return runs.map((run) => run.trim().replace(/ (.* )?/, "-")).filter(Boolean);
}

const toEntries = ({ days, from, to }: Period): string[] =>
  dayRanges(days).map((range) => `${range} ${from}-${to === "00:00" ? "24:00" : to}`);

export function DayChips({ value, onChange }: { value: string[]; onChange: (days: string[]) => void }) {
  return (
    <Chip.Group multiple value={value} onChange={onChange}>
      <Group gap={4}>
        {DAYS.map((day) => (
          <Chip key={day} value={day} size="xs" radius="sm" icon={null} className="day-chip">
            {dayLabel(day)}
          </Chip>
        ))}
      </Group>
    </Chip.Group>
  );
}

interface RowProps {
  period: Period;
  isOpening: boolean;
  onChange: (period?: Period) => void;
}

function PeriodRow({ period, isOpening, onChange }: RowProps) {
  const time = (key: "from" | "to", label: string) => (
    <TextInput
      type="time"
      aria-label={label}
      value={period[key]}
      onChange={(event) => onChange({ ...period, [key]: event.currentTarget.value })}
    />
  );
  return (
    <Paper withBorder p="xs">
      <Group gap="xs" justify="space-between">
        <DayChips value={period.days} onChange={(days) => onChange({ ...period, days })} />
        <Group gap={6}>
          {time("from", isOpening ? t("Opens at") : t("From|time"))}
          <Text size="sm">{t("to")}</Text>
          {time("to", isOpening ? t("Closes at") : t("Until"))}
          <ActionIcon variant="subtle" color="gray" aria-label={t("Remove these hours")} onClick={() => onChange()}>
            <Trash2 size={16} />
          </ActionIcon>
        </Group>
      </Group>
    </Paper>
  );
}

/** Edits weekly hours, such as `["Mon-Fri 09:00-17:30"]`. */
export function HoursInput(props: InputProps<string[]> & { isOpening?: boolean }) {
  const { value, onChange, label, description, error, required, isOpening = true } = props;
  // The entries cannot express a period without days, or two periods with equal times, which occur while editing.
  const [edited, setEdited] = useState<Period[]>([]);
  const isCurrent = edited.flatMap(toEntries).join() === (value ?? []).join();
  const periods = isCurrent ? edited : toPeriods(value ?? []);
  const change = (next: Period[]) => {
    setEdited(next);
    onChange(next.flatMap(toEntries));
  };
  const add = () =>
    change([...periods, { days: periods.length ? DAYS.slice(5, 6) : DAYS.slice(0, 5), from: "09:00", to: "17:00" }]);
  return (
    <Input.Wrapper {...{ label, description, error, required }} labelElement="div" role="group" aria-label={label}>
      <Stack gap="xs" my={4}>
        {periods.map((period, index) => (
          <PeriodRow
            key={index}
            period={period}
            isOpening={isOpening}
            onChange={(next) => change(next ? periods.with(index, next) : periods.toSpliced(index, 1))}
          />
        ))}
        <Button variant="default" size="xs" w="fit-content" leftSection={<Plus size={14} />} onClick={add}>
          {t("Add hours")}
        </Button>
      </Stack>
    </Input.Wrapper>
  );
}
