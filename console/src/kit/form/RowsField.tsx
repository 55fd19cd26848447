import { ActionIcon, Button, Group, Input } from "@mantine/core";
import { Plus, Trash2 } from "lucide-react";
import type { ReactNode } from "react";
import { t } from "../../i18n";
import { useField } from "./Form";

interface Props {
  name: string;
  label: string;
  addLabel: string;
  /** The values of a new row. */
  blank: object;
  max: number;
  fields: (path: string) => ReactNode;
}

/** A list of objects. Removing the last row leaves an empty list, because the server keeps a list that is omitted. */
export function RowsField({ name, label, addLabel, blank, max, fields }: Props): ReactNode {
  const { value, error, onChange } = useField<object[] | null>(name, { label });
  const rows = value ?? [];
  return (
    <>
      {rows.map((_, index) => (
        <Group key={index} role="group" aria-label={`${label} ${index + 1}`} gap="xs" align="flex-start">
          {fields(`${name}.${index}`)}
          <ActionIcon
            variant="default"
            size="input-sm"
            mt={25}
            aria-label={t("Remove")}
            onClick={() => onChange(rows.filter((_row, at) => at !== index))}
          >
            <Trash2 size={16} />
          </ActionIcon>
        </Group>
      ))}
      {error && <Input.Error role="alert">{error}</Input.Error>}
      <Group>
        <Button
          variant="default"
          leftSection={<Plus size={16} />}
          disabled={rows.length >= max}
          onClick={() => onChange([...rows, blank])}
        >
          {addLabel}
        </Button>
      </Group>
    </>
  );
}
