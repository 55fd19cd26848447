import { TextInput } from "@mantine/core";
import { type ReactNode, useState } from "react";
import type { FieldProps } from "./fields";
import { useField } from "./Form";
import { dayOf, localTimeOf, startOfDay, timeOf } from "./localTime";

/** An RFC 3339 time, entered in the browser's time zone. With `isDay`, the user enters a day, which gives its start. */
export function TimeField({ name, isDay, ...props }: FieldProps & { isDay?: boolean }): ReactNode {
  const { value, error, onChange } = useField<string>(name, props);
  // A year that is half typed does not survive the conversion, so the input keeps its text until it loses the focus.
  const [typed, setTyped] = useState<string>();
  const change = (text: string) => {
    setTyped(text);
    onChange((isDay ? startOfDay : timeOf)(text));
  };
  return (
    <TextInput
      {...props}
      type={isDay ? "date" : "datetime-local"}
      max={isDay ? "9999-12-31" : "9999-12-31T23:59"}
      error={error}
      value={typed ?? (value ? (isDay ? dayOf : localTimeOf)(value) : "")}
      onChange={(event) => change(event.currentTarget.value)}
      onBlur={() => setTyped(undefined)}
    />
  );
}
