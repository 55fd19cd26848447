// The build puts each text's position in the catalogues before it, as in `t("12¦Save")`. A built catalogue is then a
// list of translations without keys, which would take a third of its size.

const STRING = String.raw`"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'`;
/** A call of `t` or `rich`, up to the end of its text: a string literal, or a sum of them. */
const CALL = String.raw`(?<![\w.])((?:t|rich)\(\s*)((?:${STRING})(?:\s*\+\s*(?:${STRING}))*)`;

const valueOf = (literal: string): string =>
  JSON.parse(`"${literal.slice(1, -1).replace(/\\.|"/g, (part) => ({ '"': '\\"', "\\'": "'" })[part] ?? part)}"`);

/** Numbers the texts of a source file. A text without a position stays as it is, and is shown in English. */
export function numberTexts(source: string, positions: Map<string, number>): string {
  return source.replace(new RegExp(CALL, "g"), (call, start: string, sum: string) => {
    const position = positions.get((sum.match(new RegExp(STRING, "g")) ?? []).map(valueOf).join(""));
    return position === undefined ? call : `${start}${sum.charAt(0)}${position}¦${sum.slice(1)}`;
  });
}
