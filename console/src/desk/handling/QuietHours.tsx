import type { ReactNode } from "react";
import { t } from "../../i18n";
import { SwitchField, useFormContext } from "../../kit";
import { PhoneListField } from "../../kit/form/PhoneField";
import { CalendarField } from "../../pbx/calendar/CalendarField";
import type { CallHandling } from "./save";

/** The fields of a form's `quiet_hours`. */
export function QuietHoursFields(): ReactNode {
  const hasHours = Boolean((useFormContext().values as CallHandling).quiet_hours?.hours?.open?.length);
  return (
    <>
      <CalendarField
        name="quiet_hours.hours"
        kind="periods"
        label={t("Do not ring at these hours")}
        onHolidays={t("The phone rings as usual on these days.")}
      />
      {hasHours && <SwitchField name="quiet_hours.except_internal" label={t("Colleagues still ring through")} />}
      {hasHours && (
        <PhoneListField
          name="quiet_hours.except"
          label={t("Callers who always ring through")}
          placeholder={t("Add a number")}
        />
      )}
    </>
  );
}
