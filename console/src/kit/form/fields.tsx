// Inputs that are bound to the surrounding Form by `name`. An emptied input leaves its field out of the request.

import { MultiSelect, NumberInput, PasswordInput, Switch, TagsInput, TextInput, Textarea } from "@mantine/core";
import type { NumberInputProps, PasswordInputProps, TextInputProps } from "@mantine/core";
import { useState } from "react";
import { DurationInput, type InputProps } from "./DurationInput";
import { useField } from "./Form";
import { HoursInput } from "./HoursInput";
import { MultiPicker, Picker, type PickerSource } from "./Picker";
import type { Option } from "./pickerSources";
import { toAmount } from "./tidy";
import { SearchSelect } from "./SearchSelect";

export type FieldProps = { name: string } & Omit<InputProps<unknown>, "value" | "onChange" | "error">;

export function TextField({ name, ...props }: FieldProps & Omit<TextInputProps, "label">) {
  const { value, error, onChange } = useField<string>(name, props);
  return (
    <TextInput
      autoComplete="off"
      {...props}
      error={error}
      value={value ?? ""}
      onChange={(event) => onChange(event.currentTarget.value || undefined)}
    />
  );
}

export function TextAreaField({ name, ...props }: FieldProps) {
  const { value, error, onChange } = useField<string>(name, props);
  return (
    <Textarea
      autosize
      minRows={3}
      {...props}
      error={error}
      value={value ?? ""}
      onChange={(event) => onChange(event.currentTarget.value || undefined)}
    />
  );
}

/** A password or other secret. It is never stored in a draft. */
export function SecretField({ name, ...props }: FieldProps & Omit<PasswordInputProps, "label">) {
  const { value, error, onChange } = useField<string>(name, { ...props, secret: true });
  return (
    <PasswordInput
      autoComplete="new-password"
      {...props}
      error={error}
      aria-invalid={Boolean(error)}
      value={value ?? ""}
      onChange={(event) => onChange(event.currentTarget.value || undefined)}
    />
  );
}

/** A whole number that is not negative, unless `allowDecimal` or `allowNegative` is set. */
export function NumberField({ name, ...props }: FieldProps & Omit<NumberInputProps, "label">) {
  const { value, error, onChange } = useField<number>(name, props);
  return (
    <NumberInput
      allowDecimal={false}
      allowNegative={false}
      {...props}
      error={error}
      value={value ?? ""}
      onChange={(next) => onChange(next === "" || Number.isNaN(Number(next)) ? undefined : Number(next))}
    />
  );
}

/** An amount as a decimal string, which avoids rounding. The input shows what was typed until it loses the focus. */
export function MoneyField({ name, currency, ...props }: FieldProps & { currency?: string | null }) {
  const { value, error, onChange } = useField<string>(name, props);
  const [typed, setTyped] = useState<string>();
  const change = (text: string) => {
    setTyped(text);
    onChange(toAmount(text, currency) || undefined);
  };
  const unit = currency && <span className="input-unit">{currency}</span>;
  return (
    <TextInput
      autoComplete="off"
      inputMode="decimal"
      placeholder="0.00"
      rightSection={unit}
      rightSectionWidth={52}
      {...props}
      error={error}
      value={typed !== undefined && toAmount(typed, currency) === (value ?? "") ? typed : (value ?? "")}
      onChange={(event) => change(event.currentTarget.value)}
      onBlur={() => setTyped(undefined)}
    />
  );
}

export function SwitchField({ name, label, description, disabled }: FieldProps) {
  const { value, error, onChange } = useField<boolean>(name, { label });
  return (
    <Switch
      {...{ label, description, disabled, error }}
      checked={value ?? false}
      onChange={(event) => onChange(event.currentTarget.checked)}
    />
  );
}

export function SelectField({ name, options, ...props }: FieldProps & { options: Option[]; clearable?: boolean }) {
  const { value, error, onChange } = useField<string>(name, props);
  return (
    <SearchSelect
      searchable={options.length > 8}
      {...props}
      data={options}
      error={error}
      value={value ?? null}
      onChange={(next) => onChange(next ?? undefined)}
    />
  );
}

export function MultiSelectField({ name, options, ...props }: FieldProps & { options: Option[] }) {
  const { value, ...field } = useField<string[]>(name, props);
  return <MultiSelect {...props} {...field} data={options} value={value ?? []} />;
}

/** A list of free strings. Enter, a comma or leaving the input adds one. */
export function TagsField({ name, suggestions, ...props }: FieldProps & { suggestions?: string[] }) {
  const { value, ...field } = useField<string[]>(name, props);
  return <TagsInput {...props} {...field} data={suggestions} value={value ?? []} />;
}

export function DurationField({ name, ...props }: FieldProps) {
  return <DurationInput {...props} {...useField<string>(name, props)} />;
}

export function HoursField({ name, ...props }: FieldProps) {
  return <HoursInput {...props} {...useField<string[]>(name, props)} />;
}

export function PickerField({ name, ...props }: FieldProps & PickerSource) {
  return <Picker {...props} {...useField<string>(name, props)} />;
}

export function MultiPickerField({ name, ...props }: FieldProps & PickerSource) {
  return <MultiPicker {...props} {...useField<string[]>(name, props)} />;
}
