// Formats the part of ICU MessageFormat that the texts use: arguments, `number`, `plural`, `select` and tags.
// A full parser would add 9 KB to each first page. tests/i18n/icu.test.mjs compares each text with FormatJS's result.

export type Values = Record<string, unknown>;

interface Placeholder {
  name: string;
  /** "tag", an ICU type, or undefined for a plain argument. */
  type?: string;
  /** The messages of a choice by their selector. A tag's content is under "other". */
  options: Record<string, Message>;
}

export type Message = (string | Placeholder)[];

const LITERAL = /^(?:#|(?:[^{}<#]|<(?![a-z/]))+)/i;
const ARGUMENT = /^\{\s*(\w+)\s*(?:,\s*(\w+)\s*,?)?/;
const OPTION = /^\s*([=\w]+)\s*\{/;
const OPENING_TAG = /^<(\w+)>/;
const END = /^(?:\s*\}|<\/\w+>)/;

export function parse(text: string): Message {
  let rest = text;
  const take = (pattern: RegExp): string[] | null => {
    const match = pattern.exec(rest);
    rest = rest.slice(match?.[0].length);
    return match;
  };
  const placeholder = (): Placeholder | undefined => {
    const [, tag] = take(OPENING_TAG) ?? [];
    if (tag) return { name: tag, type: "tag", options: { other: message() } };
    const [, name, type] = take(ARGUMENT) ?? [];
    if (!name) return undefined;
    const options: Placeholder["options"] = {};
    for (let option; (option = take(OPTION)?.[1]); ) options[option] = message();
    take(END);
    return { name, type, options };
  };
  const message = (): Message => {
    const parts: Message = [];
    for (let part; (part = take(LITERAL)?.[0] ?? placeholder()); ) parts.push(part);
    take(END);
    return parts;
  };
  return message();
}

function joinStrings(parts: unknown[]): unknown[] {
  const joined: unknown[] = [];
  for (const part of parts) {
    const isContinued = typeof part === "string" && typeof joined.at(-1) === "string";
    joined.push(isContinued ? `${joined.pop()}${part}` : part);
  }
  return joined;
}

/** Returns a function that gives a message's strings, with the values that are no text between them. */
export function formatterFor(language: string): (message: Message, values: Values) => unknown[] {
  const [numbers, plurals] = [new Intl.NumberFormat(language), new Intl.PluralRules(language)];

  /** `count` is the value of the plural around the message, which `#` stands for. */
  const format = (message: Message, values: Values, count?: number): unknown[] => {
    const literal = (text: string): string => (text === "#" && count !== undefined ? numbers.format(count) : text);
    const parts = message.flatMap((part) => (typeof part === "string" ? literal(part) : fill(part, values, count)));
    return joinStrings(parts);
  };

  const fill = ({ name, type, options }: Placeholder, values: Values, count?: number): unknown => {
    const value = values[name];
    const choose = (...selectors: string[]): Message =>
      options[selectors.find((one) => Object.hasOwn(options, one)) ?? "other"] ?? [];
    if (type === "number") return numbers.format(Number(value));
    if (type === "plural") return format(choose(`=${value}`, plurals.select(Number(value))), values, Number(value));
    if (type === "select") return format(choose(String(value)), values);
    if (type === "tag" && typeof value === "function") return value(format(choose(), values, count));
    return typeof value === "number" ? String(value) : value || "";
  };

  return format;
}
