import { t } from "..";
import { type Wordings, quoted, valueText } from "./reword";

/** The notes and questions that a rate sheet can get too. */
export const SHEET_NOTES = {
  proposed_mapping: ({ columns, rows }) =>
    t("Proposed mapping: {columns}. First rows, by line: {rows}", { columns, rows }),
  judged_columns: ({ columns }) => t("These columns are recognised by their cells: {columns}", { columns }),
  commas_kept: (_, params) =>
    t("A comma before a space is read as text in these lines: {examples}", { examples: valueText(params.examples) }),
  national_codes: ({ label }) => t("The column {label} may hold national prefixes, without their country.", { label }),
  country_assumed: ({ country }) => t("National numbers are read with the calling code {country}.", { country }),
  impossible_numbers: (_, params) =>
    t("No numbering plan has these: {examples}", { examples: valueText(params.examples) }),
  price_jumps: ({ factor }, params) =>
    t("Prices change by a factor of {factor} or more: {examples}", { factor, examples: valueText(params.examples) }),
  cents_suspected: () => t("Most prices are about 100 times those of the deck, so they may be in cents."),
} satisfies Wordings;

/** The notes and faults of an import. */
export const IMPORT_NOTES = {
  ...SHEET_NOTES,
  shifted_rows: ({ lines }) =>
    t("These lines are longer or shorter than the header, so their cells may be shifted: {lines}", { lines }),
  not_a_block: () => t("This does not end a block of consecutive numbers."),
  no_currency: () => t("The currency of this amount is unclear. Enter it."),
  no_texts: () => t("No transfer has a text, so none can match an invoice."),
  unread_debits: ({ count }) => t("Outgoing transactions that cannot be read: {count}", { count }),
  balances_disagree: (_, params) =>
    t("The transactions miss the closing balance by: {examples}", { examples: valueText(params.examples) }),
  other_direction: (_, params) =>
    t("Calls of the other direction are left out, in these lines: {examples}", {
      examples: valueText(params.examples),
    }),
  unpriced_calls: (_, params) =>
    t("Calls without a price are compared by their seconds, in these lines: {examples}", {
      examples: valueText(params.examples),
    }),
  not_joined: ({ name }) => t("Does not join {name}, which does not exist.", { name }),
  joins: ({ name }) => t("Joins {name}.", { name }),
  repeated_row: () => t("This is also in an earlier row."),
  is_shared_mailbox: () => t("This is the number of a shared mailbox."),
  belongs_to: ({ owner }) => t("This belongs to {owner}.", { owner }),
  mobile_left_out: () => t("The mobile number is not valid, and is left out."),
  no_login: () => t("Has no e-mail address, and gets no login."),
  no_desk_phone: () => t("Has no MAC address, and gets no desk phone."),
  takes_did: ({ number, former }) => t("Gets the calls to {number} in place of {former}.", { number, former }),
  too_many_invitations: () => t("Too many invitations at once. Invite this person later."),
  no_rows: () => t("The file has no rows."),
  damaged_file: () => t("The file is damaged."),
  no_logins: () => t("The file has no e-mail addresses, so nobody gets a login."),
  no_contacts: () => t("The file has no contact with a name and a phone number."),
  nameless_skipped: (_, params) =>
    t("Skipped for lack of a name or a company: {examples}", { examples: valueText(params.examples) }),
  numberless_skipped: (_, params) =>
    t("Skipped for lack of a phone number: {examples}", { examples: valueText(params.examples) }),
  invalid_left_out: (_, params) => t("Left out as not valid: {examples}", { examples: valueText(params.examples) }),
  extensions_left_out: (_, params) =>
    t("The extension after the number is left out: {examples}", { examples: valueText(params.examples) }),
  surplus_numbers: (_, params) =>
    t("Only the first ten numbers are kept: {examples}", { examples: valueText(params.examples) }),
  one_part_read: ({ name, others }) => t("Only {name} is read, not: {others}", { name: quoted(name), others }),
  unclear_part: ({ found }) => t("Keep only one of these in the file: {found}", { found }),
  unclear_column: ({ label }) =>
    t("The meaning of the column {label} is unclear. Assign it, or remove it from the file.", { label }),
  unread_column: ({ label, at_line, value }) =>
    t(
      "The column {label} is not read, but may matter (line {at_line}: {value}). Assign it, or remove it" +
        " or such rows from the file.",
      { label, at_line, value },
    ),
  missing_column: ({ field }) =>
    t("No column for “{field}” was found. Enter its name under “Column names”.", { field }),
  rival_columns: ({ field }) => t("Several columns match {field}. Choose one by its number.", { field }),
  unknown_column: ({ label }) => t("No column is named {label}.", { label }),
  column_mapped_twice: ({ label }) => t("The column {label} is assigned twice.", { label }),
  lines_left_out: ({ lines }) => t("These lines are left out: {lines}", { lines }),
  error_cell: () => t("The cell holds an error. Correct it."),
  needs_default: () => t("This value is missing or invalid. Choose a default above."),
} satisfies Wordings;
