// The editor's state with its undo history.

import type { Positions } from "../canvas/geometry";
import type { Flow } from "../model/flow";

export interface Snapshot {
  flow: Flow;
  positions: Positions;
  /** The name of the step whose form is open. */
  selected?: string;
  /** The name that the selected step had when its form was opened. Renaming keeps the form and its focus. */
  opened?: string;
}

export interface History {
  past: Snapshot[];
  present: Snapshot;
  future: Snapshot[];
  /** Consecutive edits of the same group, such as typing in one field, are undone together. */
  group?: string;
}

export type HistoryAction =
  | { type: "edit"; change: (present: Snapshot) => Partial<Snapshot>; group?: string }
  | { type: "amend"; change: Partial<Snapshot> }
  | { type: "undo" | "redo" };

const UNDO_MAX = 200;

export function reduceHistory(history: History, action: HistoryAction): History {
  const { past, present, future } = history;
  switch (action.type) {
    case "edit": {
      const continues = action.group !== undefined && action.group === history.group;
      const before = continues ? past : [...past, present].slice(-UNDO_MAX);
      return { past: before, present: { ...present, ...action.change(present) }, future: [], group: action.group };
    }
    case "amend":
      return { past, present: { ...present, ...action.change }, future };
    case "undo": {
      const previous = past.at(-1);
      return previous ? { past: past.slice(0, -1), present: previous, future: [present, ...future] } : history;
    }
    case "redo": {
      const [next, ...later] = future;
      return next ? { past: [...past, present], present: next, future: later } : history;
    }
  }
}
