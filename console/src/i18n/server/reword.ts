// Words a message of the server by its code.

import type { Message } from "../../api/types";
import { formatPhone } from "../../kit/format";
import type { Names } from "../../kit/names";
import type { ParamNames } from "./codes";

export type Code = keyof ParamNames;
/** Names an extension, and groups a phone number. `of` names a resource. */
export type Naming = ((number: string) => string) & { of: Names };
type Params = Message["params"];

/** For some codes, a function of the parameters: first as they are shown, and then as the API has them. */
export type Wordings = {
  [C in Code]?: (shown: Record<ParamNames[C], string>, params: Params, name: Naming) => string;
};

export const quoted = (text: unknown): string => `"${String(text)}"`;

/** The API writes ten minutes as "10m", and a thousand as "1,000", which other languages read as a fraction. */
export function valueText(value: unknown): string {
  if (Array.isArray(value)) return value.map(valueText).join(", ");
  if (value instanceof Object && "first" in value && "more" in value)
    return valueText(value.first) + (value.more ? ` (+${String(value.more)})` : "");
  return String(value ?? "")
    .replace(/^\+\d+$/, formatPhone)
    .replace(/^(\d+)m$/, "$1min")
    .replace(/^(\d+)(ms|s|min|h|d)$/, "$1 $2")
    .replace(/^\d+(,\d{3})+$/, (number) => number.replaceAll(",", ""));
}

/** These parameters hold what somebody has typed, so they are shown as they are. */
const TYPED = ["value", "label"];

export const namingBy = (of: Names): Naming => Object.assign((number: string) => formatPhone(number), { of });

/** `undefined` for a code that the table lacks. */
export function reword(table: Wordings, message: Message, name = namingBy((_, key) => key)): string | undefined {
  const { code, params } = message;
  const shown = Object.entries(params).map(([key, value]) => [key, (TYPED.includes(key) ? quoted : valueText)(value)]);
  return table[code as Code]?.(Object.fromEntries(shown), params, name);
}
