import { ActionIcon, Button, Group, Input, Paper, Stack } from "@mantine/core";
import { Plus, X } from "lucide-react";
import { type ReactNode, useId } from "react";
import { t } from "../../i18n";

/** A labelled group of inputs with one error. */
export function Rows({ label, error, children }: { label: string; error?: string; children: ReactNode }) {
  const id = useId();
  return (
    <Stack gap={6} role="group" aria-labelledby={id}>
      <Input.Label id={id} labelElement="div">
        {label}
      </Input.Label>
      {children}
      {error && <Input.Error role="alert">{error}</Input.Error>}
    </Stack>
  );
}

export function Row({ name, onRemove, children }: { name: string; onRemove: () => void; children: ReactNode }) {
  return (
    <Paper withBorder p={8} role="group" aria-label={name}>
      <Group gap={4} wrap="nowrap" align="start">
        <Stack gap={6} flex={1} miw={0}>
          {children}
        </Stack>
        <ActionIcon
          variant="subtle"
          color="gray"
          size="sm"
          aria-label={t("Remove {name}", { name })}
          onClick={onRemove}
        >
          <X size={14} />
        </ActionIcon>
      </Group>
    </Paper>
  );
}

export function AddButton(props: { onClick: () => void; disabled?: boolean; children: string }) {
  return <Button variant="default" size="xs" w="fit-content" leftSection={<Plus size={14} />} {...props} />;
}
