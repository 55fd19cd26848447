// The edits that the canvas, the palette and the forms can make.

import type { Dispatch } from "react";
import { cardsOf, ENTRY, type Point, type Positions } from "../canvas/geometry";
import { layOut, positionsOf } from "../canvas/layout";
import { withValue } from "../model/catalogue";
import { type Flow, freeName, own, putStep, renameStep, type Step, without } from "../model/flow";
import type { Kind, Value } from "../model/kind";
import { connect, removeStep, withoutOutcome } from "../model/outcomes";
import type { HistoryAction, Snapshot } from "./history";

/** An outcome of a step, or of the incoming call. */
export interface Origin {
  step: string;
  outcome: string;
}

function link(flow: Flow, { step, outcome }: Origin, next: string): Flow {
  return step === ENTRY ? { ...flow, start: next } : connect(flow, step, outcome, next);
}

/** Placing one card by hand pins all others, so that they do not move away. */
function pin({ flow, positions }: Snapshot, moved: Positions): Positions {
  return { ...positionsOf(layOut(cardsOf(flow), positions)), ...moved };
}

function add(present: Snapshot, step: Step, base: string, at?: Point, from?: Origin): Snapshot {
  const name = freeName(base, Object.keys(present.flow.steps));
  const flow = putStep(present.flow, name, step);
  const positions = at ? pin(present, { [name]: at }) : without(present.positions, name);
  return { flow: from ? link(flow, from, name) : flow, positions, selected: name, opened: name };
}

function rename({ flow, positions, selected }: Snapshot, from: string, to: string): Snapshot {
  const moved = Object.entries(without(positions, to)).map(([id, point]) => [id === from ? to : id, point]);
  return {
    flow: renameStep(flow, from, to),
    positions: Object.fromEntries(moved),
    selected: selected === from ? to : selected,
  };
}

export function editorActions(dispatch: Dispatch<HistoryAction>) {
  const edit = (change: (present: Snapshot) => Partial<Snapshot>, group?: string) =>
    dispatch({ type: "edit", change, group });
  const editStep = (name: string, change: (step: Step) => Step, group?: string) =>
    edit(({ flow }) => {
      const step = own(flow.steps, name);
      return step ? { flow: putStep(flow, name, change(step)) } : {};
    }, group);
  return {
    undo: () => dispatch({ type: "undo" }),
    redo: () => dispatch({ type: "redo" }),
    select: (selected?: string) => dispatch({ type: "amend", change: { selected, opened: selected } }),
    add: (kind: Kind, at?: Point, from?: Origin) => edit((present) => add(present, kind.initial, kind.name, at, from)),
    duplicate: (name: string, step: Step) => edit((present) => add(present, step, name)),
    rename: (from: string, to: string) => edit((present) => rename(present, from, to)),
    remove: (name: string) => edit(({ flow }) => ({ flow: removeStep(flow, name), selected: undefined })),
    connect: (from: Origin, next: string) => edit(({ flow }) => ({ flow: link(flow, from, next) })),
    setStart: (start: string) => edit(({ flow }) => ({ flow: { ...flow, start } })),
    setValue: (name: string, key: string, value: Value) =>
      editStep(name, (step) => withValue(step, key, value), `${name}/${key}`),
    removeOutcome: ({ step, outcome }: Origin) => editStep(step, (old) => withoutOutcome(old, outcome)),
    move: (moved: Positions) => edit((present) => ({ positions: pin(present, moved) })),
    tidy: () => edit(() => ({ positions: {} })),
    replace: (flow: Flow) => edit(() => ({ flow, selected: undefined })),
  };
}

export type Actions = ReturnType<typeof editorActions>;
