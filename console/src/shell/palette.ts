// Derives a palette from a brand colour, such that text on it and in it meets WCAG AA.

import type { MantineColorsTuple } from "@mantine/core";

type Rgb = number[];

const WHITE = [255, 255, 255];
const BLACK = [0, 0, 0];
/** Above AA's 4.5, so that the colour also passes as text on the grey backgrounds. */
const MIN_CONTRAST = 5.4;

const toRgb = (hex: string): Rgb => [1, 3, 5].map((start) => Number.parseInt(hex.slice(start, start + 2), 16));
const toHex = (rgb: Rgb) => `#${rgb.map((part) => Math.round(part).toString(16).padStart(2, "0")).join("")}`;
const mix = (from: Rgb, to: Rgb, share: number) => from.map((part, i) => part + ((to[i] ?? 0) - part) * share);

function luminance(rgb: Rgb): number {
  const linear = (part: number) => (part <= 0.04045 ? part / 12.92 : ((part + 0.055) / 1.055) ** 2.4);
  const [red = 0, green = 0, blue = 0] = rgb.map((part) => linear(part / 255));
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
}

/** Shade 7 is `color` (`#rrggbb`), darkened as far as white text on it requires. */
export function palette(color: string): MantineColorsTuple {
  let base = toRgb(color);
  while (1.05 / (luminance(base) + 0.05) < MIN_CONTRAST) base = mix(base, BLACK, 0.04);
  const lighter = [0.94, 0.89, 0.76, 0.6, 0.45, 0.28, 0.12].map((share) => mix(base, WHITE, share));
  const darker = [0, 0.14, 0.3].map((share) => mix(base, BLACK, share));
  return [...lighter, ...darker].map(toHex) as unknown as MantineColorsTuple;
}
