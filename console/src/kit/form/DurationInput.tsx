import { NumberInput } from "@mantine/core";
import { type ReactNode, useState } from "react";
import { t } from "../../i18n";
import { UNITS, durationMs, parts, unitMs } from "./duration";

/** The props that all inputs of the kit share. */
export interface InputProps<Value> {
  label: string;
  description?: ReactNode;
  placeholder?: string;
  error?: string;
  required?: boolean;
  disabled?: boolean;
  value: Value | null | undefined;
  onChange: (value: Value | undefined) => void;
}

/** Edits an API duration, such as "30s", as a number and a unit. */
export function DurationInput({ value, onChange, ...props }: InputProps<string>) {
  const [emptyUnit, setEmptyUnit] = useState("s");
  const unit = parts(value ?? "").at(-1)?.[2] ?? emptyUnit;
  const count = value ? durationMs(value) / unitMs(unit) : "";
  const change = (nextCount: number | string, nextUnit: string) => {
    setEmptyUnit(nextUnit);
    onChange(nextCount === "" ? undefined : `${Number(nextCount)}${nextUnit}`);
  };
  return (
    <NumberInput
      {...props}
      value={count}
      allowDecimal={false}
      allowNegative={false}
      onChange={(next) => change(next, unit)}
      rightSectionWidth={96}
      rightSectionPointerEvents="all"
      rightSection={
        <select
          className="unit-select"
          aria-label={t("Unit")}
          disabled={props.disabled}
          value={unit}
          onChange={(event) => change(count, event.currentTarget.value)}
        >
          {UNITS.filter((one) => one.value !== "ms" || unit === "ms").map((one) => (
            <option key={one.value} value={one.value}>
              {one.label}
            </option>
          ))}
        </select>
      }
    />
  );
}
