import { CloseButton, Group, Stack, Title } from "@mantine/core";
import type { ReactNode } from "react";

interface PanelProps {
  title: string;
  icon?: ReactNode;
  onClose?: () => void;
  children: ReactNode;
}

/** The frame of what the editor shows beside the canvas. */
export function Panel({ title, icon, onClose, children }: PanelProps) {
  return (
    <Stack component="section" aria-label={title} gap="md" p="md">
      <Group gap="sm" wrap="nowrap">
        {icon}
        <Title order={2} size="h5" flex={1}>
          {title}
        </Title>
        {onClose && <CloseButton aria-label="Close panel" onClick={onClose} />}
      </Group>
      {children}
    </Stack>
  );
}
