// Inputs that tidy what the user types.

import { TagsInput } from "@mantine/core";
import { TextField, useField } from "../kit";
import type { FieldProps } from "../kit/form/fields";
import { tidyName, tidyPrefix } from "./checks";

/** The name of a new trunk or rate deck. Leaving the input shows the name as it will be saved. */
export function NameField(props: Omit<FieldProps, "name">) {
  const { value, onChange } = useField<string>("name", props);
  const tidy = () => value && tidyName(value) !== value && onChange(tidyName(value));
  return <TextField name="name" {...props} onBlur={tidy} />;
}

export function PrefixesField({ name, ...props }: FieldProps) {
  const { value = [], error, onChange } = useField<string[]>(name, props);
  const tidy = (prefixes: string[]) => onChange([...new Set(prefixes.map(tidyPrefix))]);
  return <TagsInput {...props} value={value} error={error} onChange={tidy} />;
}
