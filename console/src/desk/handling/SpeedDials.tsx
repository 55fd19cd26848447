import { ActionIcon, Button, Group } from "@mantine/core";
import { Plus, Trash2 } from "lucide-react";
import type { ReactElement } from "react";
import { t } from "../../i18n";
import { type FormErrors, Section, TextField, useField } from "../../kit";
import { PhoneField } from "../../kit/form/PhoneField";
import { useFeatureCodes } from "../../pbx/codes/useFeatureCodes";
import type { Values } from "./save";

type Rows = Values["speed_dials"];

export function speedDialErrors(rows: Rows): FormErrors {
  const errorOf = (key = "", index: number): string | false =>
    /^\d{1,2}$/.test(key)
      ? rows.findIndex((row) => row.key === key) < index && t("This key is already in use.")
      : t("Use one or two digits.");
  return Object.fromEntries(rows.map(({ key }, index) => [`speed_dials.${index}.key`, errorOf(key, index)]));
}

function firstFreeKey(rows: Rows): string {
  let key = 1;
  while (rows.some((row) => row.key === String(key))) key += 1;
  return String(key);
}

export function SpeedDials(): ReactElement {
  const { value: rows = [], onChange } = useField<Rows>("speed_dials");
  const code = useFeatureCodes().of("speed_dial");
  const add = (
    <Button
      size="xs"
      variant="default"
      leftSection={<Plus size={15} />}
      onClick={() => onChange([...rows, { key: firstFreeKey(rows) }])}
    >
      {t("Add speed dial")}
    </Button>
  );
  return (
    <Section
      title={t("Speed dials")}
      description={code && t("Dial {code} and the key, such as {code}1 for key 1.", { code })}
      actions={add}
    >
      {rows.map((row, index) => (
        <Group key={index} gap="xs" align="flex-start" wrap="nowrap">
          <TextField name={`speed_dials.${index}.key`} label={t("Key")} inputMode="numeric" required w={90} />
          <PhoneField name={`speed_dials.${index}.number`} label={t("Number to dial")} required flex={1} />
          <ActionIcon
            variant="default"
            size="input-sm"
            mt={25}
            aria-label={t("Remove speed dial {key}", { key: row.key ?? "" })}
            onClick={() => onChange(rows.filter((other) => other !== row))}
          >
            <Trash2 size={15} />
          </ActionIcon>
        </Group>
      ))}
    </Section>
  );
}
