// Translation. A text is its English wording in ICU MessageFormat, which is also its key in the catalogues.

import { Fragment, type ReactNode, createElement } from "react";
import { type Message, type Values, formatterFor, parse } from "./icu";
import { language, locale } from "./language";

export { language, locale };

const CATALOGUES = import.meta.glob<string[]>("./catalogues/*.json", { import: "default" });

let catalogue: string[] = [];
const messages = new Map<string, Message>();
const formatter = formatterFor(language);

/** Must finish before any module that calls `t` is imported. If the catalogue does not load, texts stay in English. */
export async function loadCatalogue(): Promise<void> {
  const built = await CATALOGUES[`./catalogues/${language}.json`]?.().catch(() => undefined);
  catalogue = built ?? [];
  document.documentElement.lang = built ? language : "en";
}

/** The prefix comes from numbering.ts. A suffix such as "|verb" tells apart two meanings of one English text. */
function wording(text: string): string {
  const parts = text.split("¦");
  const english = parts.pop()?.replace(/\|\w+$/, "") ?? "";
  return (parts.length === 1 ? catalogue[Number(parts[0])] : parts[["de", "fr", "es"].indexOf(language)]) || english;
}

function format(text: string, values: Values): unknown[] {
  const message = messages.get(text) ?? parse(wording(text));
  messages.set(text, message);
  return formatter(message, values);
}

/** `t("Delete {name}?", { name })`, `t("{count, plural, one {# call} other {# calls}}", { count })`. */
export function t(text: string, values?: Record<string, string | number | null | undefined>): string {
  return values ? format(text, values).join("") : wording(text);
}

/** A text with elements: `rich("Open the <link>shop</link>.", { link: (text) => <a href="/shop">{text}</a> })`. */
export function rich(text: string, values: Record<string, ReactNode | ((text: ReactNode) => ReactNode)>): ReactNode {
  return createElement(Fragment, null, ...(format(text, values) as ReactNode[]));
}

/** A label for use within a sentence. Acronyms and German nouns keep their capitals. */
export const uncapitalize = (label: string) =>
  language === "de" ? label : label.replace(/^\p{Lu}\p{Ll}/u, (start) => start.toLowerCase());

/** Marks a literal that reads like English but must not be translated, such as a SIP header or an API value. */
export const verbatim = <const Value>(value: Value): Value => value;
