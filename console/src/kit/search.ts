// Searches that ignore case, accents and the grouping of phone numbers.

import type { ComboboxParsedItem, OptionsFilter } from "@mantine/core";

/** The letters that Unicode does not decompose. */
const LETTERS: Record<string, string> = { ß: "ss", æ: "ae", œ: "oe", ø: "o", ł: "l", đ: "d", ı: "i" };

export const fold = (text: string): string =>
  text
    .normalize("NFD")
    .toLowerCase()
    .replace(/\p{M}|(?<=\d)\s+(?=\d)/gu, "")
    .replace(/[ßæœøłđı]/g, (letter) => LETTERS[letter] ?? letter);

/** A search as the server needs it: a phone number, which may be copied from a page, loses its grouping. */
export function withoutGrouping(typed: string): string {
  const text = typed.trim();
  return /^(\+[\d\s().-]+|[\d\s]+)$/.test(text) ? text.replace(/\(0\)|[\s().-]/g, "") : text;
}

export const matchesSearch = (text: string, search: string): boolean => fold(text).includes(fold(withoutGrouping(search)));

/** The filter of all selects, which the theme sets. */
export const filterOptions: OptionsFilter = ({ options, search, limit }) => {
  let room = limit;
  const isShown = ({ label }: { label: string }): boolean => room > 0 && matchesSearch(label, search) && room-- > 0;
  return options.flatMap<ComboboxParsedItem>((option) => {
    if ("group" in option) return [{ ...option, items: option.items.filter(isShown) }];
    return isShown(option) ? [option] : [];
  });
};
