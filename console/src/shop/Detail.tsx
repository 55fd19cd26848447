import { Text } from "@mantine/core";
import type { ReactNode } from "react";

/** A second, quieter line in a table cell. */
export function Detail({ children }: { children?: ReactNode }) {
  if (!children) return null;
  return (
    <Text component="div" size="xs" c="dimmed" mt={2} maw={420} style={{ whiteSpace: "normal" }}>
      {children}
    </Text>
  );
}
