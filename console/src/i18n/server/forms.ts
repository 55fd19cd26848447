import { t } from "..";
import type { Wordings } from "./reword";

/** The forms that most refusals have. Each wording keeps the limit, the example or the value. */
export const FORMS: Wordings = [
  [
    /^(?:has |cannot have )?("[^"]*").*(?:such as|as in|like) (`[^`]+`|\+[\d ]*\d\*?|"[^"]+"|[^\s,;]+)/,
    t("$1 is not valid. Example: $2"),
  ],
  [/(?:such as|as in|like) (`[^`]+`|\+[\d ]*\d\*?|"[^"]+"|[^\s,;]+)/, t("Enter a value such as $1")],
  [/https?:\/\/ (?:or|URL)|starts with https/, t("Enter a web address that starts with https://.")],
  [/at most (\d+) numbers of (\d+) to (\d+) digits/, t("Enter at most $1 numbers of $2 to $3 digits.")],
  [/list of up to (\d+) numbers|at most (\d+) numbers/, t("Enter only valid numbers, and at most $1.")],
  [/(\d+) to (\d+) digits/, t("Enter $1 to $2 digits.")],
  [/(?:at most|up to) (\d+) digits/, t("Enter at most $1 digits.")],
  [/1 to (\d+) of (a-z.*) and ('.')/, t("Use 1 to $1 of these characters: $2, $3")],
  [/1 to (\d+) (?:letters|ASCII)/, t("Use 1 to $1 letters and digits, without accents or spaces.")],
  [/(\d+) to (\d+) (?:bytes|characters) without/, t("Enter $1 to $2 characters, without spaces or quotes.")],
  [/(\d+) (?:to|or more than) (\d+) (?:bytes|characters)/, t("Enter $1 to $2 characters on one line.")],
  [
    /(?:at most|more than) (\d+) [a-z ]*of (?:up to )?(\d+) bytes/,
    t("At most $1 entries of $2 characters are possible."),
  ],
  [/(?:at most|up to|longer than) (\d+) (?:bytes|characters)/, t("Enter at most $1 characters. Accents count double.")],
  [/(?:at most|than|limit of|exceeds) (\d+ (?:[KMG]i?B|bytes))/, t("The size can be at most $1.")],
  [/control character/, t("Remove line breaks and control characters.")],
  [/1 to (\d+) (?:\w+ )?numbers/, t("Enter 1 to $1 different numbers.")],
  [/(?:be|is|not|from|between) (\d[\w.-]*) (?:to|and) (\d[\w.-]*)/, t("Enter a value from $1 to $2.")],
  [/above zero, and at most (\d\S*)/, t("Enter a value above 0, and at most $1.")],
  [/must be (?:above|greater than) zero/, t("Enter a value above 0.")],
  [/below zero$/, t("The value must not be negative.")],
  [/must be at least (\d.*)/, t("The minimum is $1.")],
  [/(?:limit of|exceeds the|a tenant can have|book holds) (\d+)/, t("The limit of $1 is reached.")],
  [/(?:at most|up to|more (?:\w+ )?than(?: the)?) (\d[\w.]*(?:,\d+)*)/, t("The maximum is $1.")],
  [
    /(?:is not one of(?! the)|choose from|only the placeholders|built-in ones are) (.+)/,
    t("These values are possible: $1"),
  ],
  [/must not contain (.+) twice/, t("$1 occurs twice.")],
  [
    /^no [a-z ]+ (?:[\w-]+\/([^\s,]+)|(\+?\d+))|(\S+) does not exist|^names? (.+), which is no|^(\S+) is not .*see GET/,
    t("$1 does not exist."),
  ],
  [/^does not exist|^no such |has no such |^is not one of the/, t("This item does not exist, or was deleted.")],
  [/^(?:is|are) (?:empty|missing|required)|^no \w+ is named| is empty$/, t("A value is missing.")],
  [/^is too long/, t("This is too long.")],
  [/^is not valid$/, t("The value is not valid.")],
  [/^is already in use/, t("This is already in use.")],
  [
    /applies only to|is not for a|must name only one|so it takes no|needs `active/,
    t("This does not go with the other settings."),
  ],
];
