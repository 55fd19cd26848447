import { t } from "..";
import type { Wordings } from "./reword";

/** The forms that most refusals have. Each wording keeps the limit, the example or the value. */
export const FORMS = {
  bad_value: ({ value, example }) => t("{value} is not valid. Example: {example}", { value, example }),
  expects: ({ example }) => t("Enter a value such as {example}", { example }),
  needs_url: () => t("Enter a web address that starts with https://."),
  bad_short_numbers: ({ most, shortest, longest }) =>
    t("Enter at most {most} numbers of {shortest} to {longest} digits.", { most, shortest, longest }),
  bad_numbers: ({ most }) => t("Enter only valid numbers, and at most {most}.", { most }),
  digits_between: ({ least, most }) => t("Enter {least} to {most} digits.", { least, most }),
  digits_at_most: ({ most }) => t("Enter at most {most} digits.", { most }),
  bad_name: ({ most }) => t("Use 1 to {most} letters and digits, without accents or spaces.", { most }),
  bad_word: ({ least, most }) => t("Enter {least} to {most} characters, without spaces or quotes.", { least, most }),
  bad_line: ({ least, most }) => t("Enter {least} to {most} characters on one line.", { least, most }),
  bad_entries: ({ most, longest }) =>
    t("At most {most} entries of {longest} characters are possible.", { most, longest }),
  too_long: ({ most }) => t("Enter at most {most} characters. Accents count double.", { most }),
  control_character: () => t("Remove line breaks and control characters."),
  bad_number_count: ({ most }) => t("Enter 1 to {most} different numbers.", { most }),
  out_of_range: ({ least, most }) => t("Enter a value from {least} to {most}.", { least, most }),
  positive_up_to: ({ most }) => t("Enter a value above 0, and at most {most}.", { most }),
  not_positive: () => t("Enter a value above 0."),
  negative: () => t("The value must not be negative."),
  too_small: ({ least }) => t("The minimum is {least}.", { least }),
  limit_reached: ({ most }) => t("The limit of {most} is reached.", { most }),
  at_most: ({ most }) => t("The maximum is {most}.", { most }),
  not_among: ({ choices }) => t("These values are possible: {choices}", { choices }),
  twice: ({ name }) => t("{name} occurs twice.", { name }),
  missing: ({ name }) => t("{name} does not exist.", { name }),
  not_found: () => t("This item does not exist, or was deleted."),
  required: () => t("A value is missing."),
  oversized: () => t("This is too long."),
  invalid: () => t("The value is not valid."),
  taken: () => t("This is already in use."),
  incompatible: () => t("This does not go with the other settings."),
  bad_characters: ({ most, characters }) =>
    t("Use 1 to {most} of these characters: {characters}", { most, characters }),
  too_large: ({ most, unit }) => t("The size can be at most {size}.", { size: `${most} ${unit}` }),
  audio_too_long: ({ minutes }) => t("The audio can last at most {minutes} minutes.", { minutes }),
  no_resource: ({ name }) => t("{name} does not exist.", { name }),
} satisfies Wordings;
