// Checks that several forms share. Each returns a message, or false if the value is valid or empty.

import { t } from "../i18n";

export const badAmount = (amount?: string | null) =>
  !!amount && !/^\d+(\.\d{1,6})?$/.test(amount) && t("Enter an amount such as 0.012, with up to six decimal places.");

/** "Voxbeam UK" as "voxbeam-uk". The server accepts no capitals in a name. */
export const tidyName = (name = "") =>
  name
    .trim()
    .toLowerCase()
    .replace(/[\s_]+/g, "-");

/** "44", "0044" or "+44 20" in E.164. Other text, such as the national "020", stays for the check to refuse. */
export const tidyPrefix = (prefix: string) => prefix.replace(/\s/g, "").replace(/^(00)?(?=[1-9]\d*$)/, "+");

export const badName = (name?: string | null) =>
  !!name && !/^[a-z0-9-]{1,63}$/.test(tidyName(name)) && t("Use lower-case letters, digits and hyphens, up to 63.");
