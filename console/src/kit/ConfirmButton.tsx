import { Button, type ButtonProps, Group, Modal, Stack, Text } from "@mantine/core";
import { useMutation } from "@tanstack/react-query";
import { type ReactNode, useState } from "react";
import { type Operation, useAllows } from "../api";
import { t } from "../i18n";
import { ErrorAlert } from "./states";
import { toast } from "./toast";

/** The message for deleting something that the trash keeps. */
export const RESTORABLE = t("You can restore it from the trash.");

interface ConfirmProps {
  /** The question, such as "Delete extension 101?". */
  title: string;
  /** The consequences, such as whether the action can be undone. */
  message: ReactNode;
  confirmLabel?: string;
  /** Whether the action destroys something. */
  danger?: boolean;
  success?: string;
  onConfirm: () => unknown;
}

/** A dialog that asks before an action, and shows the action's error. */
export function ConfirmDialog(props: ConfirmProps & { opened: boolean; onClose: () => void }) {
  const { title, message, confirmLabel = t("Delete"), danger = true, success, onConfirm, opened, onClose } = props;
  const action = useMutation({
    mutationFn: async () => onConfirm(),
    onSuccess: () => {
      if (success) toast.success(success);
      onClose();
    },
  });
  const cancel = () => {
    action.reset();
    onClose();
  };
  return (
    <Modal opened={opened} onClose={cancel} title={title} zIndex={250}>
      <Stack>
        <Text component="div" size="sm">
          {message}
        </Text>
        <ErrorAlert error={action.error} />
        <Group justify="flex-end" gap="xs">
          <Button variant="default" onClick={cancel} data-autofocus>
            {t("Cancel")}
          </Button>
          <Button color={danger ? "red.9" : undefined} loading={action.isPending} onClick={() => action.mutate()}>
            {confirmLabel}
          </Button>
        </Group>
      </Stack>
    </Modal>
  );
}

/**
 * A button that asks before it acts. The dialog's button repeats its label, unless `confirmLabel` is given.
 * A role without the operation that it `needs` does not see it.
 */
export function ConfirmButton(props: ConfirmProps & ButtonProps & { "aria-label"?: string; needs?: Operation }) {
  const { title, message, confirmLabel, danger = true, success, onConfirm, needs, ...button } = props;
  const [opened, setOpened] = useState(false);
  const label = confirmLabel ?? (typeof button.children === "string" ? button.children : undefined);
  if (!useAllows(needs)) return null;
  return (
    <>
      <Button
        variant="default"
        c={danger ? "var(--tone-bad)" : undefined}
        {...button}
        onClick={() => setOpened(true)}
      />
      <ConfirmDialog
        {...{ title, message, danger, success, onConfirm, opened }}
        confirmLabel={label}
        onClose={() => setOpened(false)}
      />
    </>
  );
}
