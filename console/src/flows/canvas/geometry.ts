// The size of each card and the place of its handles. They are computed, so layout never waits for the DOM.

import { t } from "../../i18n";
import { type Flow, orderedSteps } from "../model/flow";
import { outcomesOf } from "../model/outcomes";

export interface Point {
  x: number;
  y: number;
}

/** The top left corner of each card, by ID. */
export type Positions = Record<string, Point>;

export interface Port {
  key: string;
  label: string;
  next: string;
  /** The centre of the handle, from the card's left edge. */
  x: number;
  width: number;
}

export interface Card {
  id: string;
  width: number;
  height: number;
  ports: Port[];
}

export type Box = Card & Point;

/** The ID of the card for the incoming call. No step can have this name. */
export const ENTRY = "@entry";
export const ENTRY_PORT = "start";

const MIN_WIDTH = 224;
const HEAD_HEIGHT = 58;
const PORT_HEIGHT = 30;

function card(id: string, outcomes: Pick<Port, "key" | "label" | "next">[]): Card {
  const natural = (label: string) => Math.min(label.length, 18) * 6.6 + 16;
  const total = outcomes.reduce((sum, { label }) => sum + natural(label), 0);
  const width = Math.max(MIN_WIDTH, Math.ceil(total / 16) * 16);
  let left = 0;
  const ports = outcomes.map(({ key, label, next }) => {
    const share = (natural(label) * width) / total;
    left += share;
    return { key, label, next, x: Math.round(left - share / 2), width: share };
  });
  return { id, width, height: HEAD_HEIGHT + (ports.length > 0 && id !== ENTRY ? PORT_HEIGHT : 0), ports };
}

export function cardsOf(flow: Flow): Card[] {
  const entry = card(ENTRY, [{ key: ENTRY_PORT, label: t("First step"), next: flow.start }]);
  return [entry, ...orderedSteps(flow).map(([name, step]) => card(name, outcomesOf(step)))];
}

export const linkId = (source: string, outcome: string) => `${source}/${outcome}`;
