import { Button, Group, Input, Paper, Stack } from "@mantine/core";
import type { ReactNode } from "react";
import { t, verbatim } from "../../i18n";
import { FieldRow, type FormErrors, Section, TextField, useField } from "../../kit";
import { hoursError } from "../calendar/calendar";
import { CalendarField } from "../calendar/CalendarField";
import { AddShared } from "../hours/SharedSections";
import { PersonInput } from "./People";
import type { Shift } from "./rota";

const WEEKENDS: Shift = { hours: { open: [verbatim("Sat-Sun 00:00-24:00")] } };

export const LOCAL_TIME = { type: "datetime-local", max: "9999-12-31T23:59" };

export const shiftErrors = (shifts: Shift[] = []): FormErrors =>
  Object.fromEntries(
    shifts.flatMap(({ hours, from, until }, index) => [
      [`shifts.${index}.hours.open`, hoursError(hours?.open)],
      [`shifts.${index}.from`, !hours?.open?.length && !from && !until && t("Enter a period or weekly hours.")],
      [`shifts.${index}.until`, from && until && until <= from && t("The end must be after the start.")],
    ]),
  );

/** The API refuses hours without a period. */
export const shiftBody = ({ hours, ...shift }: Shift): Shift => (hours?.open?.length ? { ...shift, hours } : shift);

function ShiftFields({ at }: { at: string }): ReactNode {
  const person = { label: t("On call"), required: true };
  return (
    <>
      <FieldRow columns={3}>
        <PersonInput {...person} {...useField<string>(`${at}.to`, person)} />
        <TextField {...LOCAL_TIME} name={`${at}.from`} label={t("From|time")} />
        <TextField {...LOCAL_TIME} name={`${at}.until`} label={t("Until")} />
      </FieldRow>
      <CalendarField
        name={`${at}.hours`}
        kind="periods"
        label={t("Only at these hours")}
        onHolidays={t("The shift does not apply on these days.")}
      />
    </>
  );
}

export function Shifts(): ReactNode {
  const title = t("Shifts and swaps");
  const { value: shifts = [], error, onChange } = useField<Shift[]>("shifts", { label: title });
  const row = (shift: Shift, index: number): ReactNode => {
    const others = shifts.toSpliced(index, 1);
    return (
      <Paper key={index} withBorder p="sm" role="group" aria-label={t("Shift {number}", { number: index + 1 })}>
        <Stack gap="xs">
          <ShiftFields at={`shifts.${index}`} />
          <Group justify="flex-end" gap="xs">
            {index > 0 && (
              <Button size="xs" variant="default" onClick={() => onChange(others.toSpliced(index - 1, 0, shift))}>
                {t("Move up")}
              </Button>
            )}
            <Button size="xs" variant="default" onClick={() => onChange(others)}>
              {t("Remove")}
            </Button>
          </Group>
        </Stack>
      </Paper>
    );
  };
  return (
    <Section title={title} description={t("The first one that applies replaces the member whose turn it is.")}>
      {shifts.map(row)}
      {error && <Input.Error role="alert">{error}</Input.Error>}
      <Group gap="xs">
        {/* A swap goes first, so that it also replaces a weekly shift. */}
        <AddShared onClick={() => onChange([{}, ...shifts])}>{t("Add swap")}</AddShared>
        <AddShared onClick={() => onChange([...shifts, WEEKENDS])}>{t("Add weekly shift")}</AddShared>
      </Group>
    </Section>
  );
}
