import { t } from "../../i18n";

export const PATTERNS_HELP = t("Numbers, beginnings such as +4420*, or the word anonymous. Press Enter after each.");

export function patternsError(patterns: string[]): string | undefined {
  const invalid = patterns.find((pattern) => !/^(anonymous|\+\*|\+?(?=.*\d)[\d ./()-]{1,30}\*?)$/.test(pattern));
  if (invalid) return t("{pattern} is not a number, a beginning with *, or anonymous.", { pattern: invalid });
  return patterns.length === 0 ? t("Add at least one caller to each group.") : undefined;
}

/** A group's name is an outcome of its step. */
export function groupNameError(name: string, others: string[]): string | undefined {
  if (!/^[\w-]{1,63}$/.test(name)) return t("Use up to 63 letters without accents, digits and hyphens.");
  return name === "other" || others.includes(name) ? t("Choose another name.") : undefined;
}
