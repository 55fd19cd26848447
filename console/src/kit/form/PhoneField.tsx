import { TagsInput, TextInput, type TextInputProps } from "@mantine/core";
import { useEffect, useEffectEvent, useState } from "react";
import { useTenant } from "../../api";
import { formatPhone } from "../format";
import { useDialRules } from "./dialRules";
import type { InputProps } from "./DurationInput";
import type { FieldProps } from "./fields";
import { useField } from "./Form";
import { toE164 } from "./tidy";

type TextProps = Omit<TextInputProps, "label" | "value" | "onChange">;

/**
 * The text of an input for a phone number in any usual form. An outside number becomes E.164, and an extension stays as
 * it is. The input shows what was typed until it loses the focus.
 */
export function usePhoneText(value: string | null | undefined, onChange: (number?: string) => void) {
  const rules = useDialRules(useTenant());
  const [typed, setTyped] = useState<{ text: string; isShown: boolean }>();
  // The rules may arrive after the number. A saved number is left alone, because an outbound rule may match its form.
  const convert = useEffectEvent(
    () => typed && value && toE164(value, rules) !== value && onChange(toE164(value, rules)),
  );
  useEffect(() => void convert(), [rules]);
  const isTyped = typed?.isShown && toE164(typed.text, rules) === (value ?? "");
  return {
    value: isTyped ? typed.text : value ? formatPhone(value) : "",
    onChange: (text: string) => {
      setTyped({ text, isShown: true });
      onChange(toE164(text, rules) || undefined);
    },
    onBlur: () => setTyped(typed && { ...typed, isShown: false }),
  };
}

export function PhoneInput({ value, onChange, ...props }: InputProps<string> & TextProps) {
  const text = usePhoneText(value, onChange);
  return (
    <TextInput
      type="tel"
      autoComplete="off"
      {...props}
      {...text}
      onChange={(event) => text.onChange(event.currentTarget.value)}
    />
  );
}

export function PhoneField({ name, ...props }: FieldProps & TextProps) {
  return <PhoneInput {...props} {...useField<string>(name, props)} />;
}

/** A list of numbers. An outside number becomes E.164, and extensions and words stay as they are. */
export function PhoneListInput({ value, onChange, ...props }: InputProps<string[]> & { data?: string[] }) {
  const rules = useDialRules(useTenant());
  const tidy = (entry: string) => (value?.includes(entry) ? entry : toE164(entry, rules));
  return <TagsInput {...props} value={value ?? []} onChange={(entries) => onChange([...new Set(entries.map(tidy))])} />;
}

export function PhoneListField({ name, suggestions, ...props }: FieldProps & { suggestions?: string[] }) {
  return <PhoneListInput {...props} {...useField<string[]>(name, props)} data={suggestions} />;
}
