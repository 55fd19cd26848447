// When the monthly fee of the surrounding form's plan or product is charged.

import type { ReactNode } from "react";
import type { Schemas } from "../../api";
import { t } from "../../i18n";
import { FieldRow, SearchSelect, useField } from "../../kit";

const TIMES = [
  { value: "in_arrears", label: t("In arrears") },
  { value: "in_advance", label: t("In advance") },
];

const PERIODS = [1, 3, 6, 12].map((count) => ({
  value: String(count),
  label: t("{count, plural, one {# month} other {# months}}", { count }),
}));

export function ChargedFields(): ReactNode {
  const [chargedLabel, periodLabel] = [t("Charged|when"), t("Billing period")];
  const charged = useField<Schemas["Charged"]>("charged", { label: chargedLabel });
  const period = useField<number | null>("period_months", { label: periodLabel });
  const isInAdvance = charged.value === "in_advance";
  const choose = (next: string | null) => {
    // The server keeps a field that is omitted.
    charged.onChange(next === "in_advance" ? next : "in_arrears");
    if (next !== "in_advance") period.onChange(1);
  };
  return (
    <FieldRow>
      <SearchSelect
        label={chargedLabel}
        description={isInAdvance ? t("At the start of each period.") : t("At the end of each month, pro rata.")}
        searchable={false}
        data={TIMES}
        value={charged.value ?? "in_arrears"}
        error={charged.error}
        onChange={choose}
      />
      {isInAdvance && (
        <SearchSelect
          label={periodLabel}
          description={t("Unused time is credited.")}
          searchable={false}
          data={PERIODS}
          value={String(period.value ?? 1)}
          error={period.error}
          onChange={(next) => period.onChange(Number(next ?? 1))}
        />
      )}
    </FieldRow>
  );
}
