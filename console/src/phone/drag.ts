// Dragging the current call onto a transfer target.

import type { DragEvent } from "react";

const CALL_DRAG_TYPE = "application/x-tandem-call";

export function startCallDrag(event: DragEvent): void {
  event.dataTransfer.setData(CALL_DRAG_TYPE, "current");
  event.dataTransfer.effectAllowed = "move";
}

/** False for text or files, which must not transfer a call. */
export const isCallDrag = (event: DragEvent): boolean => event.dataTransfer.types.includes(CALL_DRAG_TYPE);
