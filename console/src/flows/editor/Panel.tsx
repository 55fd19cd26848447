import { CloseButton, Group, Stack, Title } from "@mantine/core";
import type { ReactNode } from "react";
import { t } from "../../i18n";
import classes from "./editor.module.css";

interface PanelProps {
  title: string;
  icon?: ReactNode;
  onClose?: () => void;
  children: ReactNode;
}

/** Takes the focus if the control that opened the panel has disappeared. */
function catchFocus(panel: HTMLElement | null) {
  if (!panel || document.activeElement !== document.body) return;
  panel.focus({ preventScroll: true });
  scrollTo(0, 0);
}

/** The frame of what the editor shows beside the canvas. */
export function Panel({ title, icon, onClose, children }: PanelProps) {
  return (
    <Stack component="section" ref={onClose && catchFocus} tabIndex={-1} aria-label={title} className={classes.panel}>
      <Group gap="sm" wrap="nowrap">
        {icon}
        <Title order={2} size="h5" flex={1}>
          {title}
        </Title>
        {onClose && <CloseButton aria-label={t("Close panel")} onClick={onClose} />}
      </Group>
      {children}
    </Stack>
  );
}
