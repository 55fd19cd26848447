import { Button, Checkbox, Group, Input, Pill, TextInput } from "@mantine/core";
import { type FocusEvent, type ReactNode, useState } from "react";
import { t } from "../../i18n";
import { holidayLabel } from "./calendar";

interface Typed {
  date?: string;
  isYearly?: boolean;
  /** The entry that this date has added to the value. */
  entry?: string;
}

interface Props {
  value: string[];
  error?: ReactNode;
  onChange: (holidays: string[]) => void;
}

/** Single holidays. A typed date is part of the value at once, so that saving without "Add holiday" keeps it. */
export function HolidaysInput({ value, error, onChange }: Props): ReactNode {
  const [typed, setTyped] = useState<Typed>({});
  const type = ({ date = "", isYearly }: Typed): void => {
    const others = value.filter((holiday) => holiday !== typed.entry);
    const entry = isYearly ? date.slice(-5) : date;
    const isNew = entry !== "" && !others.includes(entry);
    setTyped({ date, isYearly, entry: isNew ? entry : undefined });
    onChange(isNew ? [...others, entry] : others);
  };
  const leave = ({ currentTarget, relatedTarget }: FocusEvent): void => {
    if (relatedTarget && !currentTarget.contains(relatedTarget)) setTyped({});
  };
  return (
    <Input.Wrapper error={error}>
      <Group align="flex-end" gap="sm" onBlur={leave}>
        <TextInput
          type="date"
          label={t("Holiday")}
          max="9999-12-31"
          value={typed.date ?? ""}
          onChange={(event) => type({ ...typed, date: event.currentTarget.value })}
        />
        <Checkbox
          label={t("Every year")}
          mb={8}
          checked={typed.isYearly ?? false}
          onChange={(event) => type({ ...typed, isYearly: event.currentTarget.checked })}
        />
        <Button variant="default" disabled={!typed.date} onClick={() => setTyped({})}>
          {t("Add holiday")}
        </Button>
      </Group>
      <Pill.Group mt={value.length > 0 ? "sm" : 0}>
        {value.map((holiday) => (
          <Pill
            key={holiday}
            size="md"
            bd="1px solid var(--border)"
            withRemoveButton
            removeButtonProps={{
              "aria-label": t("Remove {holiday}", { holiday: holidayLabel(holiday) }),
              "aria-hidden": false,
              tabIndex: 0,
            }}
            onRemove={() => onChange(value.filter((other) => other !== holiday))}
          >
            {holidayLabel(holiday)}
          </Pill>
        ))}
      </Pill.Group>
    </Input.Wrapper>
  );
}
