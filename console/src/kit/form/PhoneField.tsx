import { TagsInput, TextInput, type TextInputProps } from "@mantine/core";
import { useEffect, useEffectEvent, useState } from "react";
import { useTenant } from "../../api";
import { formatPhone } from "../format";
import { useDialRules } from "./dialRules";
import type { FieldProps } from "./fields";
import { useField } from "./Form";
import { toE164 } from "./tidy";

/** A phone number in E.164, typed in any usual form. The input shows what was typed until it loses the focus. */
export function PhoneField({ name, ...props }: FieldProps & Omit<TextInputProps, "label">) {
  const { value, error, onChange } = useField<string>(name, props);
  const rules = useDialRules(useTenant());
  const [typed, setTyped] = useState<string>();
  const change = (text: string) => {
    setTyped(text);
    onChange(toE164(text, rules) || undefined);
  };
  // The rules may arrive after the number.
  const convert = useEffectEvent(() => value && toE164(value, rules) !== value && onChange(toE164(value, rules)));
  useEffect(() => void convert(), [rules]);
  const isTyped = typed !== undefined && toE164(typed, rules) === (value ?? "");
  return (
    <TextInput
      type="tel"
      autoComplete="off"
      {...props}
      error={error}
      value={isTyped ? typed : value ? formatPhone(value) : ""}
      onChange={(event) => change(event.currentTarget.value)}
      onBlur={() => setTyped(undefined)}
    />
  );
}

/** A list of callers. An outside number becomes E.164, and extensions and words stay as they are. */
export function PhoneListField({ name, suggestions, ...props }: FieldProps & { suggestions?: string[] }) {
  const { value, error, onChange } = useField<string[]>(name, props);
  const rules = useDialRules(useTenant());
  const tidy = (entry: string) => (value?.includes(entry) ? entry : toE164(entry, rules));
  const change = (entries: string[]) => onChange([...new Set(entries.map(tidy))]);
  return <TagsInput {...props} error={error} data={suggestions} value={value ?? []} onChange={change} />;
}
