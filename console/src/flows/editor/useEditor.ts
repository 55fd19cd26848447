// The state of the editor for one call flow, shared by its parts through a context.

import { createContext, use, useEffect, useMemo, useReducer, useState } from "react";
import { ApiError } from "../../api";
import { type Flow, isSame } from "../model/flow";
import { errorsOf, findProblems, type FlowProblem } from "../model/problems";
import { locateRefusal } from "../model/refusal";
import { editorActions } from "./actions";
import { reduceHistory } from "./history";
import { type Draft, readPositions, writeDraft, writePositions } from "./storage";

export function useEditorState(tenant: string, opened: Draft, isReadOnly: boolean) {
  const name = opened.flow.name;
  const [history, dispatch] = useReducer(reduceHistory, undefined, () => ({
    past: [],
    present: { flow: opened.flow, positions: readPositions(tenant, name) },
    future: [],
  }));
  const [base, setBase] = useState(opened.base);
  const [refusal, setRefusal] = useState<{ flow: Flow; problems: FlowProblem[] }>();
  const { flow, positions } = history.present;
  const isDirty = useMemo(() => !isSame(flow, base), [flow, base]);
  const actions = useMemo(() => editorActions(dispatch), []);
  const refused = refusal?.flow === flow ? refusal.problems : undefined;
  const local = useMemo(() => findProblems(flow), [flow]);
  const problems = useMemo(() => [...(refused ?? []), ...local], [refused, local]);

  useEffect(() => writePositions(tenant, name, positions), [tenant, name, positions]);
  useEffect(() => {
    if (isReadOnly || writeDraft(tenant, name, isDirty ? { flow, base } : undefined) || !isDirty) return;
    // The browser cannot keep the draft, so leaving the page would lose it.
    const warn = (event: BeforeUnloadEvent) => event.preventDefault();
    addEventListener("beforeunload", warn);
    return () => removeEventListener("beforeunload", warn);
  }, [tenant, name, flow, base, isDirty, isReadOnly]);

  return {
    ...history.present,
    tenant,
    base,
    isDirty,
    isReadOnly,
    problems,
    /** A refusal does not count: its cause, such as a missing extension, can be fixed elsewhere. */
    isSendable: errorsOf(local).length === 0,
    clearRefusal: () => setRefusal(undefined),
    actions,
    canUndo: history.past.length > 0,
    canRedo: history.future.length > 0,
    /** Marks the steps and fields that the server refused, until the next edit. Returns whether there are any. */
    showRefusal: (failure: unknown) => {
      const found = failure instanceof ApiError ? locateRefusal(flow, failure) : [];
      setRefusal({ flow, problems: found });
      return found.length > 0;
    },
    /** Continues from the flow as the server stores it. */
    markSaved: (saved: Flow) => {
      setBase(saved);
      dispatch({ type: "amend", change: { flow: saved } });
    },
    /** Drops the draft. Undo brings it back. */
    revertTo: (saved: Flow) => {
      setBase(saved);
      actions.replace(saved);
    },
  };
}

export type Editor = ReturnType<typeof useEditorState>;

export const EditorContext = createContext<Editor | undefined>(undefined);

export function useEditor(): Editor {
  const editor = use(EditorContext);
  if (!editor) throw new Error("useEditor needs an EditorContext");
  return editor;
}
