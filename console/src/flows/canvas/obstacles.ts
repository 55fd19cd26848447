// Prices a possible path of a link by its length, and by the cards and other links in its way.

import type { Point } from "./geometry";

export interface Rect {
  left: number;
  right: number;
  top: number;
  bottom: number;
}

/** A segment of a link that is already routed. */
type Run = Rect & { target: string };

const COST = { behindCard: 100_000, sharedRun: 2_000, crossing: 60, bend: 20, merge: -15 };
const RUN_GAP = 7;
export const CARD_GAP = 12;

/** Counting crossings takes quadratic time, so a larger graph does without. */
const CROSSING_LINKS_MAX = 80;

export const touches = (a: Rect, b: Rect, margin: number) =>
  a.left < b.right + margin && b.left < a.right + margin && a.top < b.bottom + margin && b.top < a.bottom + margin;

export function span(a: Point, b: Point): Rect {
  const [left, right] = [Math.min(a.x, b.x), Math.max(a.x, b.x)];
  return { left, right, top: Math.min(a.y, b.y), bottom: Math.max(a.y, b.y) };
}

function segments(points: Point[]): Rect[] {
  const all = points.slice(1).map((point, index) => span(points[index] ?? point, point));
  return all.filter(({ left, right, top, bottom }) => left < right || top < bottom);
}

const isVertical = ({ left, right }: Rect) => left === right;
const offset = (segment: Rect) => (isVertical(segment) ? segment.left : segment.top);

/** Parallel segments that are near each other have the same or a neighbouring strip. */
const strip = (segment: Rect, shift = 0) => (Math.floor(offset(segment) / RUN_GAP) + shift) * 2 + +isVertical(segment);

export class Obstacles {
  private readonly strips = new Map<number, Run[]>();
  private readonly crossable: Run[] = [];

  constructor(private readonly linkCount: number) {}

  add(points: Point[], target: string) {
    for (const segment of segments(points)) {
      const run = { ...segment, target };
      if (this.linkCount <= CROSSING_LINKS_MAX) this.crossable.push(run);
      for (const key of [-1, 0, 1].map((shift) => strip(run, shift))) {
        const runs = this.strips.get(key) ?? [];
        runs.push(run);
        this.strips.set(key, runs);
      }
    }
  }

  price(points: Point[], target: string, cards: Rect[]): number {
    return segments(points).reduce((total, segment, index, all) => {
      const length = segment.right - segment.left + segment.bottom - segment.top;
      // The first and the last segment touch their own cards, so only the others keep a gap.
      const gap = index === 0 || index === all.length - 1 ? 0 : CARD_GAP;
      const isHidden = cards.some((card) => touches(segment, card, gap));
      return total + length + COST.bend + (isHidden ? COST.behindCard : 0) + this.priceOfRuns(segment, target);
    }, 0);
  }

  private priceOfRuns(segment: Rect, target: string): number {
    const beside = (this.strips.get(strip(segment)) ?? []).filter((run) => touches(segment, run, RUN_GAP));
    const shared = beside.filter((run) => run.target !== target);
    const merges = beside.some((run) => run.target === target && offset(run) === offset(segment));
    const crossed = this.crossable.filter(
      (run) => isVertical(run) !== isVertical(segment) && touches(segment, run, RUN_GAP) && run.target !== target,
    );
    return shared.length * COST.sharedRun + crossed.length * COST.crossing + (merges ? COST.merge : 0);
  }
}
