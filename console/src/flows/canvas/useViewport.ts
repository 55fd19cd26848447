// Keeps the cards in view as the flow changes.

import { useReactFlow } from "@xyflow/react";
import { type RefObject, useEffect, useEffectEvent } from "react";
import { useEditor } from "../editor/useEditor";
import type { Box } from "./geometry";

export const FIT = { padding: 0.08, maxZoom: 1 };

/** Fits the whole flow after "Tidy up", and whenever a step outside the view is added or selected. */
export function useViewport(frame: RefObject<HTMLElement | null>, boxes: Box[]) {
  const { selected, positions } = useEditor();
  const { fitView, flowToScreenPosition } = useReactFlow();
  const isAutomatic = Object.keys(positions).length === 0;
  const reveal = useEffectEvent((name?: string) => {
    const [box, view] = [boxes.find(({ id }) => id === name), frame.current?.getBoundingClientRect()];
    if (!box || !view) return;
    const { x, y } = flowToScreenPosition({ x: box.x + box.width / 2, y: box.y + box.height / 2 });
    if (x < view.left || x > view.right || y < view.top || y > view.bottom) void fitView(FIT);
  });
  useEffect(() => reveal(selected), [selected]);
  useEffect(() => {
    if (isAutomatic) void fitView(FIT);
  }, [isAutomatic, boxes.length, fitView]);
}
