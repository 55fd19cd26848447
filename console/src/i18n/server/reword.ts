// The server's sentences are in English, and have no parameters. Patterns take the values out of them.

import { formatPhone } from "../../kit/format";

/** A pattern, and the text for a sentence that has it. `$1` is the first group that has matched. */
export type Wordings = [pattern: RegExp, text: string][];

/** The API writes ten minutes as "10m", and a thousand as "1,000", which other languages read as a fraction. */
const valueText = (value: string) =>
  value
    .replaceAll("`", "")
    .replace(/^\+\d+$/, formatPhone)
    .replace(/^(\d+)m$/, "$1min")
    .replace(/^(\d+)(ms|s|min|h|d)$/, "$1 $2")
    .replace(/^\d+(,\d{3})+$/, (number) => number.replaceAll(",", ""));

/** `undefined` for a sentence that has no wording. */
export function reword(wordings: Wordings, sentence: string): string | undefined {
  const [pattern, text] = wordings.find(([one]) => one.test(sentence)) ?? [];
  const values = pattern?.exec(sentence)?.filter((group) => group !== undefined);
  return text?.replace(/\$(\d)/g, (_, at: string) => valueText(values?.[Number(at)] ?? ""));
}
