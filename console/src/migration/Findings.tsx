import { Alert, List } from "@mantine/core";
import { TriangleAlert } from "lucide-react";
import type { ReactNode } from "react";
import { withCode } from "../kit";

interface Props<Line> {
  title: string;
  /** The server's sentences. */
  lines: Line[];
  /** Whether the findings must be fixed before the cut-over. */
  isGrave?: boolean;
  render?: (line: Line) => ReactNode;
}

const asText = (line: unknown): ReactNode => withCode(String(line));

/** Renders nothing without findings. A long list scrolls. */
export function Findings<Line>({ title, lines, isGrave = false, render = asText }: Props<Line>): ReactNode {
  if (lines.length === 0) return null;
  return (
    <Alert role="note" color={isGrave ? "red" : "yellow"} icon={<TriangleAlert size={18} />} title={title}>
      <List size="sm" mah={200} tabIndex={0} style={{ overflowY: "auto", overflowWrap: "anywhere" }}>
        {lines.map((line, index) => (
          <List.Item key={index}>{render(line)}</List.Item>
        ))}
      </List>
    </Alert>
  );
}
