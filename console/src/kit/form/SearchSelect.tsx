import { Select, type SelectProps } from "@mantine/core";
import { type ReactNode, useState } from "react";

/**
 * A select with a search. Mantine's own writes the label of the chosen option into the field whenever that option
 * loads or changes, also while the user types. This one leaves the text to the user from focus until a choice or blur.
 */
export function SearchSelect({ searchable = true, ...props }: SelectProps): ReactNode {
  const [label, setLabel] = useState("");
  const [typed, setTyped] = useState<string>();
  return (
    <Select
      {...props}
      searchable={searchable}
      searchValue={(searchable ? typed : undefined) ?? label}
      onSearchChange={(text) => {
        setLabel(text);
        props.onSearchChange?.(text);
      }}
      onFocus={(event) => {
        setTyped(event.currentTarget.value);
        props.onFocus?.(event);
      }}
      onInput={(event) => setTyped(event.currentTarget.value)}
      onBlur={(event) => {
        setTyped(undefined);
        props.onBlur?.(event);
      }}
      onChange={(value, option) => {
        setTyped(undefined);
        props.onChange?.(value, option);
      }}
    />
  );
}
