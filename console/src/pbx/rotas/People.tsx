// The fields that name the people of a rota: extensions and external numbers.

import { ActionIcon, type ComboboxItem, Group, Paper, Select, Stack, Text } from "@mantine/core";
import { ArrowDown, ArrowUp, type LucideIcon, X } from "lucide-react";
import { type ReactNode, useState } from "react";
import { useTenant } from "../../api";
import { t } from "../../i18n";
import { type InputProps, matchesSearch, toE164, useField } from "../../kit";
import { useDialRules } from "../../kit/form/dialRules";
import { useExtensionNames } from "../useExtensionLabel";
import { usePersonLabel } from "./rota";

const SHOWN_OPTIONS = 100;

/** Offers the extensions, and the typed text if it is an external number. */
export function PersonInput({ value, onChange, ...input }: InputProps<string>): ReactNode {
  const [search, setSearch] = useState("");
  const [labelOf, names] = [usePersonLabel(), useExtensionNames()];
  const typed = toE164(search, useDialRules(useTenant()));
  const external = /^\+\d{6,15}$/.test(typed) ? [typed] : [];
  const numbers = new Set([...external, ...(names?.keys() ?? []), ...(value ? [value] : [])]);
  const isShown = (option: ComboboxItem): boolean =>
    option.value === typed || search === labelOf(value) || matchesSearch(option.label, search);
  const choose = (next: string | null): void => {
    if (next) onChange(next);
  };
  return (
    <Select
      placeholder={t("An extension or a phone number.")}
      {...input}
      searchable
      allowDeselect={false}
      nothingFoundMessage={t("No matches")}
      data={[...numbers].map((number) => ({ value: number, label: labelOf(number) }))}
      filter={({ options }) => (options as ComboboxItem[]).filter(isShown).slice(0, SHOWN_OPTIONS)}
      onSearchChange={setSearch}
      onFocus={(event) => event.currentTarget.select()}
      value={value ?? null}
      onChange={choose}
    />
  );
}

interface Props {
  name: string;
  label: string;
  description: string;
}

/** People in order. One may be listed twice, to take two turns. */
export function PeopleField({ name, label, description }: Props): ReactNode {
  const { value: people = [], error, onChange } = useField<string[]>(name, { label });
  const labelOf = usePersonLabel();
  const row = (number: string, index: number): ReactNode => {
    const [member, others] = [labelOf(number), people.toSpliced(index, 1)];
    const button = (Icon: LucideIcon, action: string, next?: string[]): ReactNode => (
      <ActionIcon variant="default" aria-label={action} disabled={!next} onClick={() => onChange(next)}>
        <Icon size={14} />
      </ActionIcon>
    );
    const movedTo = (to: number): string[] | undefined =>
      to >= 0 && to < people.length ? others.toSpliced(to, 0, number) : undefined;
    return (
      <Paper key={index} role="listitem" withBorder px="sm" py={6}>
        <Group gap="xs" wrap="nowrap">
          <Text size="sm" flex={1}>
            {index + 1}. {member}
          </Text>
          {button(ArrowUp, t("Ring {member} earlier", { member }), movedTo(index - 1))}
          {button(ArrowDown, t("Ring {member} later", { member }), movedTo(index + 1))}
          {button(X, t("Remove {member} from the list", { member }), others)}
        </Group>
      </Paper>
    );
  };
  return (
    <Stack gap={6}>
      <PersonInput
        // A new input is empty again.
        key={people.length}
        {...{ label, description, error }}
        placeholder={t("Add an extension or a phone number")}
        value={undefined}
        onChange={(number) => number && onChange([...people, number])}
      />
      {people.length > 0 && (
        <Stack gap={6} role="list" aria-label={label}>
          {people.map(row)}
        </Stack>
      )}
    </Stack>
  );
}
