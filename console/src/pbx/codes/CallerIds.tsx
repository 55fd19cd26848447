import { ActionIcon, Button, Group, Text } from "@mantine/core";
import { Plus, Trash2 } from "lucide-react";
import { DidField } from "../../emergency/fields";
import { t } from "../../i18n";
import { Section, useField } from "../../kit";

type Dids = Record<string, string | undefined>;

const KEYS = Array.from({ length: 99 }, (_, index) => String(index + 1));

/** The DIDs that a user can present for one call, each with its key. */
export function CallerIds({ code }: { code?: string }) {
  const { value: dids = {}, onChange } = useField<Dids>("caller_ids");
  const free = KEYS.find((key) => !(key in dids));
  const add = free && (
    <Button
      size="xs"
      variant="default"
      leftSection={<Plus size={15} />}
      onClick={() => onChange({ ...dids, [free]: "" })}
    >
      {t("Add caller ID")}
    </Button>
  );
  const description = code
    ? t("To present one of these numbers, dial {code}, its key, * and the number to call.", { code })
    : t("The code for choosing a caller ID is switched off.");
  return (
    <Section title={t("Caller IDs to choose from")} description={description} actions={add}>
      {Object.keys(dids).length === 0 && (
        <Text size="sm" c="dimmed">
          {t("None")}
        </Text>
      )}
      {Object.keys(dids).map((key) => (
        <Group key={key} gap="xs" align="flex-start" wrap="nowrap">
          <DidField name={`caller_ids.${key}`} label={t("Key {key}", { key })} required />
          <ActionIcon
            variant="default"
            size="input-sm"
            mt={25}
            aria-label={t("Remove caller ID {key}", { key })}
            onClick={() => onChange(Object.fromEntries(Object.entries(dids).filter(([other]) => other !== key)))}
          >
            <Trash2 size={15} />
          </ActionIcon>
        </Group>
      ))}
    </Section>
  );
}
