// Keeps the cards in view as the flow changes.

import { getViewportForBounds, useReactFlow } from "@xyflow/react";
import { type RefObject, useEffect, useEffectEvent } from "react";
import { useEditor } from "../editor/useEditor";
import type { Box } from "./geometry";
import type { Link } from "./routing";

export const MIN_ZOOM = 0.1;
const MARGIN = 28;

function boundsOf(boxes: Box[], links: Link[]) {
  const corners = boxes.flatMap((box) => [box, { x: box.x + box.width, y: box.y + box.height }]);
  const points = [...corners, ...links.flatMap((link) => link.points)];
  const [xs, ys] = [points.map(({ x }) => x), points.map(({ y }) => y)];
  const [x, y] = [Math.min(...xs) - MARGIN, Math.min(...ys) - MARGIN];
  return { x, y, width: Math.max(...xs) + MARGIN - x, height: Math.max(...ys) + MARGIN - y };
}

/** Returns a function that fits the whole flow, with its links, into the canvas. */
export function useViewport(frame: RefObject<HTMLElement | null>, boxes: Box[], links: Link[], isExpanded: boolean) {
  const { selected, positions } = useEditor();
  const { setViewport, flowToScreenPosition, viewportInitialized } = useReactFlow();
  const fit = () => {
    const [view, bounds] = [frame.current?.getBoundingClientRect(), boundsOf(boxes, links)];
    if (!view) return;
    const { x, zoom } = getViewportForBounds(bounds, view.width, view.height, MIN_ZOOM, 1, 0);
    // A flow grows downwards, so it starts at the top.
    void setViewport({ x, y: -bounds.y * zoom, zoom });
  };
  const refit = useEffectEvent(fit);
  const reveal = useEffectEvent((name?: string) => {
    const [box, view] = [boxes.find(({ id }) => id === name), frame.current?.getBoundingClientRect()];
    if (!box || !view) return;
    const { x, y } = flowToScreenPosition({ x: box.x + box.width / 2, y: box.y + box.height / 2 });
    if (x < view.left || x > view.right || y < view.top || y > view.bottom) fit();
  });
  const isAutomatic = Object.keys(positions).length === 0;
  useEffect(() => refit(), [viewportInitialized, isExpanded]);
  useEffect(() => reveal(selected), [selected]);
  useEffect(() => {
    if (isAutomatic) refit();
  }, [isAutomatic, boxes.length, links.length]);
  return fit;
}
