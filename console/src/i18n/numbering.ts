// The build puts each text's position in the catalogues before it, as in `t("12¦Save")`. A built catalogue is then a
// list of translations without keys, which would take a third of its size.

/** The files that most visits load, and the kinds of call-flow steps, which several large pages show. */
const SHARED = /^(api|kit|i18n|shell|flows\/model)\/|\/routes\.ts$/;
const ON_DEMAND = /^(i18n\/server\/|shell\/(purposes\/|tasks\/|SettingsPage))/;

/** Whether a file carries its own translations, so that no other page pays for them. `path` is below `src`. */
export const isSelfContained = (path: string): boolean => !SHARED.test(path) || ON_DEMAND.test(path);

const STRING = String.raw`"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'`;
/** A call of `t` or `rich`, up to the end of its text: a string literal, or a sum of them. */
const CALL = String.raw`(?<![\w.])((?:t|rich)\(\s*)((?:${STRING})(?:\s*\+\s*(?:${STRING}))*)`;

const valueOf = (literal: string): string =>
  JSON.parse(`"${literal.slice(1, -1).replace(/\\.|"/g, (part) => ({ '"': '\\"', "\\'": "'" })[part] ?? part)}"`);

const textOf = (sum: string) => (sum.match(new RegExp(STRING, "g")) ?? []).map(valueOf).join("");

export const textsIn = (source: string) =>
  [...source.matchAll(new RegExp(CALL, "g"))].map(([, , sum = ""]) => textOf(sum));

/**
 * Puts a prefix before each text of a source file: its position, or its translations as in "Ja¦Oui¦Sí¦Yes". A text
 * without one stays as it is, and is shown in English.
 */
export function numberTexts(source: string, prefixes: Map<string, number | string>): string {
  return source.replace(new RegExp(CALL, "g"), (call, start: string, sum: string) => {
    const prefix = prefixes.get(textOf(sum));
    return prefix === undefined ? call : `${start}${JSON.stringify(`${prefix}¦`)} + ${sum}`;
  });
}
