import { Button, SegmentedControl, Text } from "@mantine/core";
import { t } from "../../i18n";
import { FormDialog, NumberField, PickerField, SelectField, TextField, useForm } from "../../kit";
import { toOptions } from "../fields";
import { toNumber } from "../names";
import { FEATURES, KEY_TYPES, type KeyType } from "./keys";

interface Props {
  position: number;
  /** The number of keys, including this one. */
  count: number;
  type: KeyType;
  value?: string;
  onApply: (key: string, position: number) => void;
  onRemove: () => void;
  onClose: () => void;
}

type Values = { type: KeyType; position: number; parking?: number } & Partial<
  Record<"blf" | "speed" | "feature", string>
>;

const toKey = (values: Values) => (values.type === "parking" ? `*5${values.parking}` : toNumber(values[values.type]));

export function KeyDialog({ position, count, type, value, onApply, onRemove, onClose }: Props) {
  const form = useForm<Values>({
    initial: { type, position, parking: 1, [type]: type === "parking" ? Number(value?.slice(2)) : value },
    validate: (values) => ({
      speed:
        values.type === "speed" &&
        !/^\*?\d{1,15}$/.test(toKey(values)) &&
        t("Use up to 15 digits. Write your international prefix in place of +."),
    }),
    onSubmit: async (values) => onApply(toKey(values), values.position),
    onSuccess: onClose,
  });
  const chosen = form.values.type;
  return (
    <FormDialog form={form} title={t("Key {position}", { position })} submitLabel={t("Apply")} onClose={onClose}>
      <SegmentedControl
        aria-label={t("Key type")}
        data={Object.entries(KEY_TYPES).map(([value, { label }]) => ({ value, label }))}
        value={chosen}
        onChange={(next) => form.set("type", next)}
      />
      <Text size="sm" c="dimmed">
        {KEY_TYPES[chosen].help}
      </Text>
      {chosen === "blf" && <PickerField name="blf" kind="extension" label={t("Colleague")} required />}
      {chosen === "speed" && <TextField name="speed" type="tel" label={t("Number to dial")} required />}
      {chosen === "parking" && (
        <NumberField name="parking" label={t("Parking slot")} max={99} clampBehavior="strict" required />
      )}
      {chosen === "feature" && (
        <SelectField name="feature" label={t("Function")} options={toOptions(FEATURES)} required />
      )}
      {count > 1 && <NumberField name="position" label={t("Position")} min={1} max={count} required />}
      {value && (
        <Button variant="default" c="var(--tone-bad)" w="fit-content" onClick={onRemove}>
          {t("Clear key")}
        </Button>
      )}
    </FormDialog>
  );
}
