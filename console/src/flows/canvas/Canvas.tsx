// The graph of the flow, on which steps are dropped, moved and connected.

import "@xyflow/react/style.css";
import { Menu, Text, useComputedColorScheme } from "@mantine/core";
import { Background, ControlButton, Controls, Panel, ReactFlow, ReactFlowProvider, useReactFlow } from "@xyflow/react";
import type { OnConnectEnd, OnNodesChange } from "@xyflow/react";
import { Expand, type LucideIcon, Scan, Shrink, WandSparkles } from "lucide-react";
import { type DragEvent, type KeyboardEvent, useRef, useState } from "react";
import { t } from "../../i18n";
import type { Origin } from "../editor/actions";
import { DRAGGED_KIND, PaletteDropdown } from "../editor/Palette";
import { useEditor } from "../editor/useEditor";
import { KINDS } from "../model/catalogue";
import { own } from "../model/flow";
import type { Visit } from "../model/transcript";
import classes from "./canvas.module.css";
import { EntryCard, StepCard } from "./Cards";
import type { Point, Positions } from "./geometry";
import { LinkEdge, type RoutedEdge } from "./LinkEdge";
import { type CardNode, useGraph } from "./useGraph";
import { MIN_ZOOM, useViewport } from "./useViewport";

const NODE_TYPES = { step: StepCard, entry: EntryCard };
const EDGE_TYPES = { link: LinkEdge };

function Control({ label, icon: Icon, onClick }: { label: string; icon: LucideIcon; onClick: () => void }) {
  return (
    <ControlButton title={label} aria-label={label} onClick={onClick}>
      <Icon style={{ fill: "none" }} strokeWidth={2.5} />
    </ControlButton>
  );
}

interface CanvasProps {
  numbers: string[];
  visits?: Visit[];
  /** The editor covers the navigation. */
  isExpanded: boolean;
  onExpand: () => void;
}

function Graph({ numbers, visits, isExpanded, onExpand }: CanvasProps) {
  const { flow, selected, actions, isReadOnly } = useEditor();
  const { screenToFlowPosition } = useReactFlow();
  const frame = useRef<HTMLDivElement>(null);
  const [dragged, setDragged] = useState<Positions>({});
  const [selectedLink, setSelectedLink] = useState<string>();
  /** A connection that was dropped on the empty canvas, and waits for the kind of its new step. */
  const [loose, setLoose] = useState<{ from: Origin; pointer: Point }>();
  const { boxes, links, nodes, edges } = useGraph({ numbers, visits, dragged, selectedLink });
  const fit = useViewport(frame, boxes, links, isExpanded);

  /** The corner of a new card whose head is under the pointer. */
  const cornerAt = (pointer: Point) => {
    const { x, y } = screenToFlowPosition(pointer);
    return { x: Math.round(x - 112), y: Math.round(y - 28) };
  };
  const select = (step?: string, link?: string) => {
    actions.select(step);
    setSelectedLink(link);
  };
  const onNodesChange: OnNodesChange<CardNode> = (changes) => {
    const picked = changes.getByType("select").find((change) => change.selected);
    if (picked) select(picked.id);
    for (const { id, position, dragging } of changes.getByType("position")) {
      if (!position) continue;
      setDragged(dragging ? { [id]: position } : {});
      if (!dragging) actions.move({ [id]: position });
    }
  };
  // A connection may be dropped anywhere on a card, not only on its handle.
  const onConnectEnd: OnConnectEnd = (event, { fromHandle, toNode, isValid }) => {
    const pointer = "changedTouches" in event ? event.changedTouches[0] : event;
    if (!fromHandle?.id || !pointer) return;
    const from = { step: fromHandle.nodeId, outcome: fromHandle.id };
    const [x, y] = [pointer.clientX, pointer.clientY];
    const under = document.elementFromPoint(x, y);
    const card = under?.closest<HTMLElement>("[data-step]")?.dataset.step;
    const next = isValid ? toNode?.id : card === from.step ? undefined : card;
    if (next) actions.connect(from, next);
    else if (under?.matches(".react-flow__pane")) setLoose({ from, pointer: { x, y } });
  };
  const onDrop = (event: DragEvent) => {
    event.preventDefault();
    const kind = own(KINDS, event.dataTransfer.getData(DRAGGED_KIND));
    if (kind) actions.add(kind, cornerAt({ x: event.clientX, y: event.clientY }));
  };
  const onKeyDown = ({ key }: KeyboardEvent) => {
    if (key === "Escape") select();
    if (isReadOnly || (key !== "Delete" && key !== "Backspace")) return;
    const link = links.find(({ id }) => id === selectedLink);
    if (selected) actions.remove(selected);
    else if (link) actions.connect({ step: link.source, outcome: link.outcome }, "");
  };

  return (
    <div ref={frame} className={classes.canvas}>
      <ReactFlow<CardNode, RoutedEdge>
        aria-label={t("Call flow canvas")}
        tabIndex={-1}
        nodes={nodes}
        edges={edges}
        nodeTypes={NODE_TYPES}
        edgeTypes={EDGE_TYPES}
        forceColorMode={useComputedColorScheme()}
        onNodesChange={onNodesChange}
        onEdgeClick={(_, { id }) => select(undefined, id)}
        onPaneClick={() => select()}
        onConnectEnd={onConnectEnd}
        onDragOver={(event) => event.dataTransfer.types.includes(DRAGGED_KIND) && event.preventDefault()}
        onDrop={onDrop}
        onKeyDown={onKeyDown}
        nodesConnectable={!isReadOnly}
        connectOnClick={false}
        connectionDragThreshold={6}
        edgesFocusable={false}
        deleteKeyCode={null}
        selectionKeyCode={null}
        multiSelectionKeyCode={null}
        panActivationKeyCode={null}
        minZoom={MIN_ZOOM}
      >
        <Background gap={20} />
        <Controls showInteractive={false} showFitView={false}>
          <Control label={t("Fit to view")} icon={Scan} onClick={fit} />
          <Control label={t("Tidy up")} icon={WandSparkles} onClick={actions.tidy} />
          <Control
            label={isExpanded ? t("Collapse") : t("Expand")}
            icon={isExpanded ? Shrink : Expand}
            onClick={onExpand}
          />
        </Controls>
        {Object.keys(flow.steps).length === 0 && (
          <Panel position="center-left" className={classes.hint}>
            <Text size="sm">{t("Drag a step here from the palette, or click it.")}</Text>
          </Panel>
        )}
      </ReactFlow>
      {loose && (
        <Menu opened onClose={() => setLoose(undefined)} position="bottom-start">
          <Menu.Target>
            <button
              aria-label={t("New step")}
              className={classes.anchor}
              style={{ left: loose.pointer.x, top: loose.pointer.y }}
            />
          </Menu.Target>
          <PaletteDropdown onPick={(kind) => actions.add(kind, cornerAt(loose.pointer), loose.from)} />
        </Menu>
      )}
    </div>
  );
}

export const Canvas = (props: CanvasProps) => (
  <ReactFlowProvider>
    <Graph {...props} />
  </ReactFlowProvider>
);
