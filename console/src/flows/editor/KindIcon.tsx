import { ThemeIcon } from "@mantine/core";
import { colorOf } from "../model/catalogue";
import type { Kind } from "../model/kind";

export function KindIcon({ kind, size = 32 }: { kind: Kind; size?: number }) {
  return (
    <ThemeIcon variant="light" color={colorOf(kind)} size={size} radius="md" aria-hidden>
      <kind.icon size={Math.round(size * 0.56)} />
    </ThemeIcon>
  );
}
