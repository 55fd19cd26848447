// Derives React Flow's nodes and edges from the editor's state.

import { type NodeHandle, Position } from "@xyflow/react";
import { useMemo } from "react";
import { t } from "../../i18n";
import { useEditor } from "../editor/useEditor";
import { kindOf } from "../model/catalogue";
import { own } from "../model/flow";
import { errorsOf } from "../model/problems";
import type { Visit } from "../model/transcript";
import type { EntryNode, StepNode, Trace } from "./Cards";
import { type Box, cardsOf, ENTRY, ENTRY_PORT, linkId, type Positions } from "./geometry";
import { layOut } from "./layout";
import type { RoutedEdge } from "./LinkEdge";
import { routeLinks } from "./routing";

export type CardNode = StepNode | EntryNode;

export interface GraphOptions {
  numbers: string[];
  visits?: Visit[];
  /** The positions of the cards that are being dragged. */
  dragged: Positions;
  selectedLink?: string;
}

/** With more cards than this, links follow a dragged card only when it is dropped. */
const LIVE_ROUTING_MAX = 60;

function handlesOf({ id, width, height, ports }: Box): NodeHandle[] {
  const outlets = ports.map(({ key, x }): NodeHandle => {
    return { id: key, type: "source", position: Position.Bottom, x, y: height };
  });
  return id === ENTRY ? outlets : [{ type: "target", position: Position.Top, x: width / 2, y: 0 }, ...outlets];
}

/** The IDs of the cards and links that a simulated call passed. */
function pathOf(visits: Visit[]): Set<string> {
  const passed = visits.flatMap(({ step, followed }) => (followed ? [step, linkId(step, followed)] : [step]));
  return new Set([linkId(ENTRY, ENTRY_PORT), ...passed]);
}

export function useGraph({ numbers, visits, dragged, selectedLink }: GraphOptions) {
  const { flow, positions, selected, problems } = useEditor();
  const resting = useMemo(() => layOut(cardsOf(flow), positions), [flow, positions]);
  // Routing is the costly part, so it depends on the geometry by value, and typing in a form does not repeat it.
  const geometry = JSON.stringify(resting.map((box) => ({ ...box, ...own(dragged, box.id) })));
  const boxes = useMemo((): Box[] => JSON.parse(geometry), [geometry]);
  const routed = resting.length > LIVE_ROUTING_MAX ? JSON.stringify(resting) : geometry;
  const links = useMemo(() => routeLinks(JSON.parse(routed)), [routed]);
  return useMemo(() => {
    const path = visits && pathOf(visits);
    const traceOf = (id: string): Trace => path && (path.has(id) ? "on" : "off");
    const nodes = boxes.map((box): CardNode => {
      const { id, x, y, width, height, ports } = box;
      const node = { id, position: { x, y }, width, height, measured: { width, height }, handles: handlesOf(box) };
      const step = own(flow.steps, id);
      if (!step) return { ...node, type: "entry", data: { numbers }, ariaLabel: t("Incoming call"), selectable: false };
      const here = problems.filter((problem) => problem.step === id);
      const data = { step, ports, problem: errorsOf(here)[0] ?? here[0], trace: traceOf(id) };
      const ariaLabel =
        data.trace === "on"
          ? t("Step {id}: {label}, on the simulated path", { id, label: kindOf(step).label })
          : t("Step {id}: {label}", { id, label: kindOf(step).label });
      return { ...node, type: "step", data, selected: id === selected, ariaLabel };
    });
    const edges = links.map((link): RoutedEdge => {
      const { id, source, target, outcome } = link;
      const data = { link, trace: traceOf(id), isHighlighted: source === selected };
      const ariaLabel = t("Connection from {value} to {target}", {
        value: source === ENTRY ? t("the incoming call") : source,
        target,
      });
      const ends = { source, target, sourceHandle: outcome };
      return { id, type: "link", ...ends, data, selected: id === selectedLink, ariaLabel };
    });
    // Links to the same step merge, so the emphasized ones are drawn last.
    const rank = ({ data, selected }: RoutedEdge) => Number(selected || data?.trace === "on" || data?.isHighlighted);
    return { boxes, links, nodes, edges: edges.sort((a, b) => rank(a) - rank(b)) };
  }, [boxes, links, flow, numbers, problems, selected, selectedLink, visits]);
}
