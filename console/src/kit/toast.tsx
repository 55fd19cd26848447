import { Button, Notification, Portal } from "@mantine/core";
import { useSyncExternalStore } from "react";
import { errorText } from "../api/error";
import { t } from "../i18n";

const KINDS = {
  success: { color: "teal", visibleMs: 4_000 },
  undoable: { color: "teal", visibleMs: 15_000 },
  info: { color: "brand", visibleMs: 6_000 },
  warning: { color: "yellow", visibleMs: 12_000 },
  error: { color: "red", visibleMs: 12_000 },
};

interface Toast {
  id: number;
  kind: keyof typeof KINDS;
  message: string;
  /** A toast replaces an earlier one with the same topic. */
  topic: string;
  undo?: () => Promise<unknown>;
}

let toasts: Toast[] = [];
let lastId = 0;
const listeners = new Set<() => void>();

function update(next: Toast[]) {
  toasts = next;
  for (const listener of listeners) listener();
}

function subscribe(listener: () => void) {
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

const dismiss = (id: number) => update(toasts.filter((other) => other.id !== id));

function show(kind: Toast["kind"], message: string, topic = message, undo?: Toast["undo"]) {
  const id = ++lastId;
  update([...toasts.filter((other) => other.topic !== topic).slice(-2), { id, kind, message, topic, undo }]);
  setTimeout(() => dismiss(id), KINDS[kind].visibleMs);
}

export const toast = {
  success: (message: string) => show("success", message),
  undoable: (message: string, undo: Toast["undo"]) => show("undoable", message, message, undo),
  info: (message: string, topic?: string) => show("info", message, topic),
  warning: (message: string) => show("warning", message),
  error: (error: unknown) => show("error", errorText(error)),
};

export function Toasts() {
  const visible = useSyncExternalStore(subscribe, () => toasts);
  return (
    <Portal>
      <section className="toasts" aria-label={t("Notifications")} aria-live="polite">
        {visible.map(({ id, kind, message, undo }) => (
          <Notification
            key={id}
            withBorder
            role={kind === "error" ? "alert" : "status"}
            color={KINDS[kind].color}
            closeButtonProps={{ "aria-label": t("Dismiss") }}
            onClose={() => dismiss(id)}
          >
            {message}
            {undo && (
              <Button
                size="compact-sm"
                variant="light"
                ml="sm"
                onClick={() => {
                  dismiss(id);
                  undo().catch(toast.error);
                }}
              >
                {t("Undo")}
              </Button>
            )}
          </Notification>
        ))}
      </section>
    </Portal>
  );
}
