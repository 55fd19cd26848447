import { t } from "../i18n";
import { countryName } from "../kit";

/** The country of an E.164 prefix, if its calling code is known. */
export function destinationOf(prefix: string): string | undefined {
  const digits = prefix.replace("+", "");
  if (digits.startsWith("1")) return t("North America");
  const code = [1, 2, 3].map((length) => digits.slice(0, length)).find((code) => countryName(code) !== code);
  return code && countryName(code);
}
