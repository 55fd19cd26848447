// Routes links at right angles around the cards. Links to the same card may merge; all others keep apart.

import { type Box, linkId, type Point } from "./geometry";
import { CARD_GAP, Obstacles, type Rect, span, touches } from "./obstacles";

export interface Link {
  id: string;
  source: string;
  outcome: string;
  target: string;
  points: Point[];
}

/** The distances from a card at which a link can run. */
const TRACKS = [20, 30, 40, 50, 60, 70, 80, 90, 100, 110, 120];
const LANES_TRIED = 14;

function cheapest<T>(options: T[], price: (option: T) => number): T {
  const priced = options.map((option) => ({ option, price: price(option) }));
  return priced.reduce((best, next) => (next.price < best.price ? next : best)).option;
}

/** The x of vertical lanes that pass no card between two heights, nearest to the link first. */
function lanes(from: Point, to: Point, cards: Rect[]): number[] {
  const { top, bottom } = span({ x: 0, y: from.y + 20 }, { x: 0, y: to.y - 20 });
  const passed = cards.filter((card) => card.top < bottom && top < card.bottom);
  const beside = passed.flatMap(({ left, right }) => TRACKS.slice(0, 6).flatMap((gap) => [left - gap, right + gap]));
  const isFree = (x: number) => passed.every(({ left, right }) => x <= left - CARD_GAP || x >= right + CARD_GAP);
  const detour = (x: number) => Math.abs(x - from.x) + Math.abs(x - to.x);
  const free: number[] = [];
  for (const x of [...new Set([from.x, to.x, ...beside])].sort((a, b) => detour(a) - detour(b))) {
    if (isFree(x) && free.push(x) === LANES_TRIED) break;
  }
  return free;
}

function route(from: Point, to: Point, target: string, cards: Rect[], obstacles: Obstacles): Point[] {
  const band = { ...span(from, to), left: -Infinity, right: Infinity };
  const near = cards.filter((card) => touches(card, band, 140));
  const price = (points: Point[]) => obstacles.price(points, target, near);
  const through = (out: number, x: number, into: number): Point[] => [
    from,
    { x: from.x, y: from.y + out },
    { x, y: from.y + out },
    { x, y: to.y - into },
    { x: to.x, y: to.y - into },
    to,
  ];
  // The lane is chosen first, and then the two horizontal runs, one at a time.
  const lane = cheapest(lanes(from, to, near), (x) => price(through(20, x, 20)));
  const out = cheapest(TRACKS, (gap) => price(through(gap, lane, 20)));
  const into = cheapest(TRACKS, (gap) => price(through(out, lane, gap)));
  const heights = [...TRACKS.map((gap) => from.y + gap), ...TRACKS.map((gap) => to.y - gap)];
  const direct = heights
    .filter((y) => y >= from.y + 14 && y <= to.y - 14)
    .map((y) => [from, { x: from.x, y }, { x: to.x, y }, to]);
  return cheapest([...direct, through(out, lane, into)], price);
}

export function routeLinks(boxes: Box[]): Link[] {
  const byId = new Map(boxes.map((box) => [box.id, box]));
  const ends = boxes.flatMap((box) =>
    box.ports.flatMap(({ key, next, x }) => {
      const target = byId.get(next);
      if (!target) return [];
      const [from, to] = [{ x: box.x + x, y: box.y + box.height }, { x: target.x + target.width / 2, y: target.y }];
      return [{ source: box.id, outcome: key, target: next, from, to }];
    }),
  );
  // The outermost link of a fan takes the highest track, so that the links of a fan do not cross.
  const outward = ({ from, to }: { from: Point; to: Point }) => (to.x > from.x ? -from.x : from.x);
  ends.sort((a, b) => a.from.y - b.from.y || outward(a) - outward(b));
  const cards = boxes.map((box) => span(box, { x: box.x + box.width, y: box.y + box.height }));
  const obstacles = new Obstacles(ends.length);
  // Every link leaves its handle downwards, so that stretch is reserved before any link is routed.
  for (const { from, target } of ends) obstacles.add([from, { x: from.x, y: from.y + 20 }], target);
  return ends.map(({ from, to, ...link }) => {
    const points = route(from, to, link.target, cards, obstacles);
    obstacles.add(points, link.target);
    return { ...link, id: linkId(link.source, link.outcome), points };
  });
}

/** An SVG path through the points, with rounded corners. */
export function roundedPath(all: Point[]): string {
  const points = all.filter(({ x, y }, index) => x !== all[index - 1]?.x || y !== all[index - 1]?.y);
  const towards = (from: Point, to: Point) => {
    const length = Math.hypot(to.x - from.x, to.y - from.y);
    const share = Math.min(8, length / 2) / length;
    return `${from.x + (to.x - from.x) * share} ${from.y + (to.y - from.y) * share}`;
  };
  const commands = points.map((point, index) => {
    const [before, after] = [points[index - 1], points[index + 1]];
    if (!before || !after) return `${before ? "L" : "M"}${point.x} ${point.y}`;
    return `L${towards(point, before)} Q${point.x} ${point.y} ${towards(point, after)}`;
  });
  return commands.join(" ");
}
