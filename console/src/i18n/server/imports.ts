import { t } from "..";
import type { Wordings } from "./reword";

/** The notes and faults of an import of people, phones or contacts. */
export const IMPORT_NOTES: Wordings = [
  [/^does not join (.+), which/, t("Does not join $1, which does not exist.")],
  [/^joins the (?:ring group|queue) (.+)/, t("Joins $1.")],
  [/is also in an earlier row|is listed twice/, t("This is also in an earlier row.")],
  [/number of a shared mailbox/, t("This is the number of a shared mailbox.")],
  [/^belongs to (?:the \w+ of extension |a )?(.+)/, t("This belongs to $1.")],
  [/mobile number that is not valid/, t("The mobile number is not valid, and is left out.")],
  [/has no e-mail address, and/, t("Has no e-mail address, and gets no login.")],
  [/model but no MAC/, t("Has no MAC address, and gets no desk phone.")],
  [/^gets the calls to (\S+) in place of .*?(\S+)$/, t("Gets the calls to $1 in place of $2.")],
  [
    /too many (?:invitations|tokens and)|relay was too slow/,
    t("Too many invitations at once. Invite this person later."),
  ],
  [/file has no rows/, t("The file has no rows.")],
  [/file is damaged/, t("The file is damaged.")],
  [/file has no e-mail addresses/, t("The file has no e-mail addresses, so nobody gets a login.")],
  [/file has no contact/, t("The file has no contact with a name and a phone number.")],
  [/without a name or a company are skipped: (.+)/, t("Skipped for lack of a name or a company: $1")],
  [/without a phone number are skipped: (.+)/, t("Skipped for lack of a phone number: $1")],
  [/(?:cannot be dialled|e-mail addresses) are left out: (.+)/, t("Left out as not valid: $1")],
  [/extension after a number is left out: (.+)/, t("The extension after the number is left out: $1")],
  [/first ten numbers.*?: (.+)/, t("Only the first ten numbers are kept: $1")],
  [/^only the \w+ (".*") is read, not: (.+)/, t("Only $1 is read, not: $2")],
  [/^cannot tell which \w+ to read.*found: (.+)/, t("Keep only one of these in the file: $1")],
  [
    /^the column ("[^"]*") may hold/,
    t("The meaning of the column $1 is unclear. Assign it, or remove it from the file."),
  ],
  [
    /^the column ("[^"]*") is not read.*\(line (\d+): (".*?")\)/,
    t("The column $1 is not read, but may matter (line $2: $3). Assign it, or remove it or such rows from the file."),
  ],
  [/^cannot find the (\w+) column/, t("No column for “$1” was found. Enter its name under “Column names”.")],
  [
    /match (\w+); choose one|^several columns are named (".*")/,
    t("Several columns match $1. Choose one by its number."),
  ],
  [/^no column is named ("[^"]*")/, t("No column is named $1.")],
  [/^the column (".*") is mapped to two/, t("The column $1 is assigned twice.")],
  [/^(?:rows with .*|title and footer lines) are left out: (.+)/, t("These lines are left out: $1")],
  [/is a spreadsheet's error/, t("The cell holds an error. Correct it.")],
];
