// The editor of all that happens by the week: opening hours, shifts, quiet hours, bells and repeating calls.

import { Group, Input, MultiSelect, Stack } from "@mantine/core";
import { type ReactNode, useState } from "react";
import { useAllows, useMayAdminister } from "../../api";
import { t } from "../../i18n";
import { HoursInput, useField } from "../../kit";
import { labelOf } from "../../kit/names";
import { HOLIDAY_LIST, HolidayListDialog, useHolidayLists } from "../hours/HolidayListDialog";
import { AddShared } from "../hours/SharedSections";
import { HolidaysInput } from "./HolidaysInput";
import { TimesInput } from "./TimesInput";
import { useTimeZone } from "./useTimeZone";

function HolidayLists({ name }: { name: string }): ReactNode {
  const label = t("Holiday lists");
  const { value = [], error, onChange } = useField<string[]>(name, { label });
  const data = (useHolidayLists().data ?? []).map((list) => ({ value: list.name ?? "", label: labelOf(list) }));
  const [isAdding, setAdding] = useState(false);
  const mayAdd = useMayAdminister(`PUT ${HOLIDAY_LIST}`);
  return (
    <Group align="flex-end" gap="sm">
      {data.length > 0 && <MultiSelect {...{ label, data, value, error, onChange }} searchable flex="1 1 240px" />}
      {mayAdd && <AddShared onClick={() => setAdding(true)}>{t("New holiday list")}</AddShared>}
      {isAdding && <HolidayListDialog onSaved={(key) => onChange([...value, key])} onClose={() => setAdding(false)} />}
    </Group>
  );
}

interface Props {
  /** The path of a `Calendar` in the form. */
  name: string;
  label: string;
  /** `opening` and `periods` edit its `open`, and `times` its `times`. */
  kind: "opening" | "periods" | "times";
  /** What a holiday changes. */
  onHolidays: string;
}

export function CalendarField({ name, label, kind, onHolidays }: Props): ReactNode {
  const week = useField<string[]>(`${name}.${kind === "times" ? "times" : "open"}`, { label });
  const holidays = useField<string[]>(`${name}.holidays`, { label: t("Holidays") });
  const input = { ...week, label, description: useTimeZone().note };
  const mayReadLists = useAllows("GET /v1/tenants/{tenant}/holiday-lists");
  return (
    <>
      {kind === "times" ? <TimesInput {...input} /> : <HoursInput {...input} isOpening={kind === "opening"} />}
      {(kind !== "periods" || Boolean(week.value?.length)) && (
        <Stack gap="xs" role="group" aria-label={t("Holidays")}>
          <Input.Wrapper label={t("Holidays")} labelElement="div" description={onHolidays} />
          {mayReadLists && <HolidayLists name={`${name}.holiday_lists`} />}
          <HolidaysInput {...holidays} value={holidays.value ?? []} />
        </Stack>
      )}
    </>
  );
}
