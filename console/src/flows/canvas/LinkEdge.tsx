// A connection from an outcome to its next step.

import { ActionIcon } from "@mantine/core";
import { BaseEdge, type Edge, EdgeLabelRenderer, type EdgeProps } from "@xyflow/react";
import { X } from "lucide-react";
import { t } from "../../i18n";
import { useEditor } from "../editor/useEditor";
import classes from "./canvas.module.css";
import type { Trace } from "./Cards";
import { type Link, roundedPath } from "./routing";

export type RoutedEdge = Edge<{ link: Link; trace: Trace; isHighlighted: boolean }, "link">;

export function LinkEdge({ data, selected }: EdgeProps<RoutedEdge>) {
  const { actions, isReadOnly } = useEditor();
  const [first, last] = [data?.link.points[0], data?.link.points.at(-1)];
  if (!data || !first || !last) return null;
  const { link, trace, isHighlighted } = data;
  return (
    <g className={classes.link} data-trace={trace} data-highlighted={isHighlighted || selected || undefined}>
      <BaseEdge path={roundedPath([...link.points.slice(0, -1), { x: last.x, y: last.y - 6 }])} interactionWidth={10} />
      <polygon points={`${last.x - 5},${last.y - 9} ${last.x + 5},${last.y - 9} ${last.x},${last.y - 1}`} />
      {selected && !isReadOnly && (
        <EdgeLabelRenderer>
          <ActionIcon
            className={`${classes.cut} nopan`}
            style={{ left: first.x - 11, top: first.y + 8 }}
            size={22}
            radius="xl"
            color="red"
            aria-label={t("Remove connection")}
            onClick={() => actions.connect({ step: link.source, outcome: link.outcome }, "")}
          >
            <X size={14} />
          </ActionIcon>
        </EdgeLabelRenderer>
      )}
    </g>
  );
}
