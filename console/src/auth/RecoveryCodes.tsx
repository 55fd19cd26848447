import { Button, Code, Group, Modal, Stack, Text } from "@mantine/core";
import type { ReactNode } from "react";
import { saveFile } from "../api";
import { t } from "../i18n";
import { CopyButton } from "../kit";

/** Shows new recovery codes. The server keeps only their hashes. */
export function RecoveryCodes({ codes, onClose }: { codes: string[]; onClose: () => void }): ReactNode {
  const text = codes.join("\n");
  return (
    <Modal opened title={t("Your recovery codes")} closeOnClickOutside={false} onClose={onClose}>
      <Stack>
        <Text size="sm">
          {t("Keep them in a safe place. They are shown only once. Each one replaces your app for one login.")}
        </Text>
        <Code block>{text}</Code>
        <Group justify="flex-end" gap="xs">
          <CopyButton value={text} label={t("Copy")} />
          <Button variant="default" onClick={() => saveFile(new Blob([text]), "recovery-codes.txt")}>
            {t("Download")}
          </Button>
          <Button onClick={onClose}>{t("Done")}</Button>
        </Group>
      </Stack>
    </Modal>
  );
}
