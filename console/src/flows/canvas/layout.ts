// Places cards in rows from top to bottom, each below all cards that lead to it (a layered graph drawing).

import { own } from "../model/flow";
import type { Box, Card, Point, Positions } from "./geometry";

const COLUMN_GAP = 48;
const ROW_GAP = 76;

/** Orders the cards so that every link points forward, except those that close a loop. */
function topologicalOrder(cards: Card[]): Card[] {
  const unseen = new Map(cards.map((card) => [card.id, card]));
  const finished: Card[] = [];
  const visit = (id: string) => {
    const card = unseen.get(id);
    if (!card) return;
    unseen.delete(id);
    card.ports.forEach(({ next }) => visit(next));
    finished.push(card);
  };
  cards.forEach(({ id }) => visit(id));
  return finished.reverse();
}

function rowsOf(cards: Card[]): Card[][] {
  const depths = new Map<string, number>();
  const done = new Set<string>();
  for (const card of topologicalOrder(cards)) {
    // The first card is the incoming call, and has the top row to itself.
    const depth = depths.get(card.id) ?? (card === cards[0] ? 0 : 1);
    depths.set(card.id, depth);
    done.add(card.id);
    for (const { next } of card.ports) {
      if (!done.has(next)) depths.set(next, Math.max(depths.get(next) ?? 0, depth + 1));
    }
  }
  const rows: Card[][] = [];
  for (const card of cards) (rows[depths.get(card.id) ?? 0] ??= []).push(card);
  return rows.filter(Boolean);
}

/** The mean x of the handles that lead to a card, among the boxes that are placed. */
function pull(card: Card, placed: Box[]): number | undefined {
  const xs = placed.flatMap((box) => box.ports.filter(({ next }) => next === card.id).map(({ x }) => box.x + x));
  return xs.length > 0 ? xs.reduce((sum, x) => sum + x) / xs.length : undefined;
}

/** Puts each card as near to its pull as its neighbours allow. Cards that nothing leads to go to the right. */
function placeRow(row: Card[], y: number, placed: Box[]): Box[] {
  const pulled = row.map((card) => ({ card, centre: pull(card, placed) }));
  pulled.sort((a, b) => (a.centre ?? Number.MAX_VALUE) - (b.centre ?? Number.MAX_VALUE));
  const offsets: number[] = [];
  let free = -Infinity;
  const boxes = pulled.map(({ card, centre }) => {
    const x = Math.max((centre ?? 0) - card.width / 2, free);
    if (centre !== undefined) offsets.push(x + card.width / 2 - centre);
    free = x + card.width + COLUMN_GAP;
    return { ...card, x, y };
  });
  const shift = offsets.reduce((sum, offset) => sum + offset / offsets.length, 0);
  return boxes.map((box) => ({ ...box, x: Math.round(box.x - shift) }));
}

function automatic(cards: Card[]): Box[] {
  const placed: Box[] = [];
  let y = 0;
  for (const row of rowsOf(cards)) {
    placed.push(...placeRow(row, y, placed));
    // A row with many links needs more room for their horizontal runs.
    const targets = new Set(row.flatMap(({ ports }) => ports.map(({ next }) => next).filter(Boolean)));
    y += Math.max(...row.map(({ height }) => height)) + (y === 0 ? 48 : ROW_GAP + Math.max(0, targets.size - 4) * 10);
  }
  return placed;
}

/** A free place for a card that has no manual position: below the card that leads to it, or below all cards. */
function freePlace(card: Card, placed: Box[]): Point {
  const parents = placed.filter(({ ports }) => ports.some(({ next }) => next === card.id));
  const y = Math.max(0, ...(parents.length > 0 ? parents : placed).map((box) => box.y + box.height + ROW_GAP));
  let x = (pull(card, placed) ?? 0) - card.width / 2;
  const beside = placed.filter((box) => box.y < y + card.height + ROW_GAP / 2 && y < box.y + box.height + ROW_GAP / 2);
  for (const box of beside.sort((a, b) => a.x - b.x)) {
    if (box.x < x + card.width + COLUMN_GAP) x = Math.max(x, box.x + box.width + COLUMN_GAP);
  }
  return { x, y };
}

/** Without manual positions, the layout is automatic. */
export function layOut(cards: Card[], manual: Positions): Box[] {
  const placed = cards.flatMap((card) => {
    const position = own(manual, card.id);
    return position ? [{ ...card, ...position }] : [];
  });
  if (placed.length === 0) return automatic(cards);
  for (const card of cards) if (!own(manual, card.id)) placed.push({ ...card, ...freePlace(card, placed) });
  return placed;
}

export function positionsOf(boxes: Box[]): Positions {
  return Object.fromEntries(boxes.map(({ id, x, y }) => [id, { x, y }]));
}
