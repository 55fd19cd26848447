import { Button, Group, Radio, Text } from "@mantine/core";
import { t } from "../../i18n";
import { FieldRow, FormDialog, NumberField, PickerField, SelectField, TextField, useForm } from "../../kit";
import { PhoneField } from "../../kit/form/PhoneField";
import { toOptions } from "../fields";
import { toNumber } from "../names";
import { FEATURES, KEY_TYPES, type Key, type KeyType, standardLabel, useNightModes } from "./keys";

interface Props {
  position: number;
  /** The positions that the key can take. */
  first: number;
  last: number;
  /** The number of expansion modules that the key can be on. */
  modules: number;
  saved?: Key;
  onApply: (key: Key, position: number) => void;
  onRemove: () => void;
  onClose: () => void;
}

/** Each type has a field of its own, so that a value never shows under another type. */
type Values = { type: KeyType; position: number; label?: string; module?: number; parking?: number } & Partial<
  Record<Exclude<KeyType, "parking">, string>
>;

function toValues(key: Key, position: number): Values {
  const { type = "blf", value, label, module } = key;
  const own = { label: label === standardLabel(key) ? undefined : label, module: module ?? undefined };
  return { type, position, parking: 1, ...own, [type]: type === "parking" ? Number(value) : value };
}

function toKey(values: Values): Key {
  const { type, module } = values;
  if (type === "blank") return { type, module };
  const typed = String(values[type] ?? "");
  const key = { type, module, value: type === "speed_dial" ? toNumber(typed) : typed };
  return { ...key, label: values.label?.trim() || standardLabel(key) };
}

function ValueField({ type }: { type: KeyType }) {
  const modes = useNightModes();
  switch (type) {
    case "blf":
      return <PickerField name="blf" kind="extension" label={t("Colleague")} required />;
    case "speed_dial":
      return <PhoneField name="speed_dial" label={t("Number to dial")} required />;
    case "parking":
      return <NumberField name="parking" label={t("Parking slot")} max={99} clampBehavior="strict" required />;
    case "night_mode":
      return (
        <SelectField
          name="night_mode"
          label={t("Night mode to switch")}
          description={modes.length === 0 ? t("Add a night mode with a code first.") : undefined}
          options={modes}
          required
        />
      );
    case "feature":
      return <SelectField name="feature" label={t("Function")} options={toOptions(FEATURES)} required />;
    case "blank":
      return null;
  }
}

export function KeyDialog({ position, first, last, modules, saved, onApply, onRemove, onClose }: Props) {
  const form = useForm<Values>({
    initial: toValues(saved ?? {}, position),
    validate: (values) => ({
      speed_dial:
        values.type === "speed_dial" &&
        !/^(\+\d{1,15}|[*\d]{1,32})$/.test(toNumber(values.speed_dial)) &&
        t("Enter a phone number, such as +442079460000."),
    }),
    onSubmit: async (values) => onApply(toKey(values), values.position),
    onSuccess: onClose,
  });
  const chosen = form.values.type;
  return (
    <FormDialog form={form} title={t("Key {position}", { position })} submitLabel={t("Apply")} onClose={onClose}>
      <Radio.Group label={t("Key type")} value={chosen} onChange={(next) => form.set("type", next)}>
        <Group mt="xs">
          {Object.entries(KEY_TYPES).map(([value, { label }]) => (
            <Radio key={value} value={value} label={label} />
          ))}
        </Group>
      </Radio.Group>
      <Text size="sm" c="dimmed">
        {KEY_TYPES[chosen].help}
      </Text>
      <ValueField key={chosen} type={chosen} />
      {chosen !== "blank" && (
        <TextField name="label" label={t("Text on the phone")} placeholder={t("Automatic")} maxLength={32} />
      )}
      <FieldRow>
        {last > first && <NumberField name="position" label={t("Position")} min={first} max={last} required />}
        {(modules > 0 || Boolean(saved?.module)) && (
          <NumberField
            name="module"
            label={t("Expansion module")}
            placeholder={t("Automatic")}
            min={1}
            max={Math.max(modules, 1)}
          />
        )}
      </FieldRow>
      {saved && (
        <Button variant="default" c="var(--tone-bad)" w="fit-content" onClick={onRemove}>
          {t("Clear key")}
        </Button>
      )}
    </FormDialog>
  );
}
