import { Button, Checkbox, Group, Input, Pill, TextInput } from "@mantine/core";
import { t } from "../../i18n";
import { useField } from "../../kit";
import { holidayLabel } from "./hours";

/** A holiday that is typed but not added yet. Saving adds it too. */
export interface PendingHoliday {
  date?: string;
  isYearly?: boolean;
}

export function withPending(holidays: string[], { date, isYearly }: PendingHoliday = {}): string[] {
  return date ? [...new Set([...holidays, isYearly ? date.slice(-5) : date])] : holidays;
}

export function Holidays() {
  const { value: holidays = [], onChange, error } = useField<string[]>("holidays", { label: t("Holidays") });
  const { value: pending = {}, onChange: setPending } = useField<PendingHoliday>("pending");
  const add = () => {
    onChange(withPending(holidays, pending));
    setPending(undefined);
  };
  return (
    <Input.Wrapper error={error}>
      <Group align="flex-end" gap="sm">
        <TextInput
          type="date"
          label={t("Holiday")}
          max="9999-12-31"
          value={pending.date ?? ""}
          onChange={(event) => setPending({ ...pending, date: event.currentTarget.value })}
        />
        <Checkbox
          label={t("Every year")}
          mb={8}
          checked={pending.isYearly ?? false}
          onChange={(event) => setPending({ ...pending, isYearly: event.currentTarget.checked })}
        />
        <Button variant="default" disabled={!pending.date} onClick={add}>
          {t("Add holiday")}
        </Button>
      </Group>
      <Pill.Group mt={holidays.length > 0 ? "sm" : 0}>
        {holidays.map((holiday) => (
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
            onRemove={() => onChange(holidays.filter((other) => other !== holiday))}
          >
            {holidayLabel(holiday)}
          </Pill>
        ))}
      </Pill.Group>
    </Input.Wrapper>
  );
}
