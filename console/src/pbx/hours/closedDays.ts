// Converts between the entries of a holiday list and the rows of its form.

import type { Schemas } from "../../api";
import { verbatim } from "../../i18n";

type ClosedDays = Schemas["ClosedDays"];

/** `text` is an entry that only the API can write. */
export type Repeat = "once" | "yearly" | "weekday" | "easter" | "text";

export interface DaysRow {
  name?: string;
  repeat: Repeat;
  /** The values of date inputs, whose year does not count for `yearly`. */
  first?: string;
  last?: string;
  nth?: string;
  weekday?: string;
  month?: string;
  offset?: number;
  length?: number;
}

export const WEEKDAYS = verbatim("Monday Tuesday Wednesday Thursday Friday Saturday Sunday").split(" ");
export const MONTHS = verbatim(
  "January February March April May June July August September October November December",
).split(" ");
export const EVERY_MONTH = verbatim("every month");
const EASTER = verbatim("Easter");

const RULE = /^(easter|(first|second|third|fourth|fifth|last) +([a-z]+) +of +([a-z]+|every month)) *([+-] *\d+)?$/i;

function parseRule(text: string): DaysRow | undefined {
  const [, rule, nth, weekday = "", month = "", offset = "0"] = RULE.exec(text) ?? [];
  if (!rule) return undefined;
  const full = (names: string[], word: string) =>
    names.find((name) => name.toLowerCase().startsWith(word.toLowerCase()));
  const days = Number(offset.replaceAll(" ", ""));
  if (!nth) return { repeat: "easter", offset: days };
  const parts = { nth: nth.toLowerCase(), weekday: full(WEEKDAYS, weekday), month: full(MONTHS, month) ?? EVERY_MONTH };
  return { repeat: "weekday", ...parts, offset: days };
}

function ruleText({ repeat, nth, weekday, month }: DaysRow, offset: number): string {
  const rule = repeat === "easter" ? EASTER : [nth, weekday, "of", month].join(" ");
  return offset === 0 ? rule : `${rule} ${offset > 0 ? "+" : ""}${offset}`;
}

/** 2028 is a leap year. */
const withYear = (day: string) => `${day === "02-29" ? 2028 : new Date().getFullYear()}-${day}`;

export function toRow({ name, date = "", until }: ClosedDays): DaysRow {
  if (/^\d{4}-/.test(date)) return { name, repeat: "once", first: date, last: until };
  const isYearly = (day: string) => /^\d\d-\d\d$/.test(day);
  if (isYearly(date) && isYearly(until ?? date)) {
    return { name, repeat: "yearly", first: withYear(date), last: until && withYear(until) };
  }
  const [first, last] = [parseRule(date), parseRule(until ?? date)];
  const length = (last?.offset ?? 0) - (first?.offset ?? 0) + 1;
  return first && last && ruleText(first, 0) === ruleText(last, 0) && length > 0
    ? { ...first, name, length }
    : { name, repeat: "text", first: date, last: until };
}

export function toEntry(row: DaysRow): ClosedDays {
  const { name, repeat, first, last, offset = 0, length = 1 } = row;
  if (repeat === "once" || repeat === "text") return { name, date: first, until: last };
  if (repeat === "yearly") return { name, date: first?.slice(-5), until: last?.slice(-5) };
  return { name, date: ruleText(row, offset), until: length > 1 ? ruleText(row, offset + length - 1) : undefined };
}
