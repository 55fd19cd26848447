import { Group, Text } from "@mantine/core";
import { type CSSProperties, type DragEvent, type ReactElement, type ReactNode, useState } from "react";
import { StatusBadge, type Tone } from "../../kit";
import { isCallDrag } from "../../phone/drag";
import classes from "../desk.module.css";

interface Props {
  title: string;
  subtitle: ReactNode;
  status: { label: string; tone: Tone };
  /** Takes the current call when it is dropped here. Without it, the tile is no drop target. */
  onDropCall?: () => void;
  children?: ReactNode;
}

/** A BLF key on the screen. Its buttons are the keyboard's and the touch screen's alternative to dragging. */
export function Tile({ title, subtitle, status, onDropCall, children }: Props): ReactElement {
  const [isOver, setOver] = useState(false);
  const accepts = (event: DragEvent): boolean => {
    if (!onDropCall || !isCallDrag(event)) return false;
    event.preventDefault();
    return true;
  };
  const drop = (event: DragEvent): void => {
    setOver(false);
    if (accepts(event)) onDropCall?.();
  };
  return (
    <div
      role="group"
      aria-label={title}
      className={classes.tile}
      style={{ "--lamp": status.tone === "neutral" ? "var(--border)" : `var(--tone-${status.tone})` } as CSSProperties}
      data-over={isOver || undefined}
      onDragEnter={accepts}
      onDragOver={(event) => setOver(accepts(event))}
      onDragLeave={() => setOver(false)}
      onDrop={drop}
    >
      <div>
        <Text fw={600} size="sm" truncate title={title}>
          {title}
        </Text>
        <Group justify="space-between" gap={4} wrap="nowrap">
          <Text size="sm" c="dimmed" truncate>
            {subtitle}
          </Text>
          <StatusBadge tone={status.tone}>{status.label}</StatusBadge>
        </Group>
      </div>
      {children && (
        <Group gap={6} grow preventGrowOverflow={false} wrap="nowrap">
          {children}
        </Group>
      )}
    </div>
  );
}
