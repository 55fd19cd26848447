import { MultiSelect } from "@mantine/core";
import { useState } from "react";
import { t } from "../../i18n";
import { dropdownOf } from "../failures";
import type { InputProps } from "./DurationInput";
import { type Option, type PickerKind, usePickerOptions } from "./pickerSources";
import { SearchSelect } from "./SearchSelect";

export interface PickerSource {
  kind: PickerKind;
  /** Defaults to the page's tenant. */
  tenant?: string;
  /** Options to offer before those of the list, such as built-in prompts. */
  extra?: Option[];
}

function useChoices({ kind, tenant, extra = [] }: PickerSource, chosen: string[]) {
  const [search, onSearchChange] = useState("");
  const { options, reads } = usePickerOptions(kind, search, tenant);
  const byValue = new Map([...extra, ...options].map((option) => [option.value, option]));
  for (const value of chosen) if (!byValue.has(value)) byValue.set(value, { value, label: value });
  const dropdown = dropdownOf(reads, search ? t("No matches") : t("There are none yet"));
  return { data: [...byValue.values()], searchable: true, onSearchChange, ...dropdown };
}

/** Chooses one item of a kind, with search. The value of a `country` is its calling code, such as "44". */
export function Picker({ kind, tenant, extra, value, onChange, ...props }: PickerSource & InputProps<string>) {
  const choices = useChoices({ kind, tenant, extra }, value ? [value] : []);
  return (
    <SearchSelect
      {...choices}
      {...props}
      clearable={!props.required}
      value={value || null}
      onChange={(next) => onChange(next ?? undefined)}
    />
  );
}

export function MultiPicker({ kind, tenant, extra, value, ...props }: PickerSource & InputProps<string[]>) {
  const choices = useChoices({ kind, tenant, extra }, value ?? []);
  return <MultiSelect {...choices} {...props} hidePickedOptions value={value ?? []} />;
}
