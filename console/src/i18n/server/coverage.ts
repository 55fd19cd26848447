// Fails the type check for a code that has no wording, and is not listed here.

import type { FINDINGS } from "../../calls/findings";
import type { STOPS } from "../../pbx/numbers/route/stops";
import type { FORMS } from "./forms";
import type { IMPORT_NOTES } from "./imports";
import type { MEDIA_FAULTS } from "./mediaFaults";
import type { REFUSALS } from "./refusals";
import type { Code } from "./reword";
import type { ROUTE } from "./route";
import type { WARNINGS } from "./warnings";

type Tables = typeof FINDINGS &
  typeof STOPS &
  typeof FORMS &
  typeof IMPORT_NOTES &
  typeof MEDIA_FAULTS &
  typeof REFUSALS &
  typeof ROUTE &
  typeof WARNINGS;

/** The pages that get these read their parameters. */
type ReadByPage =
  | "busy_loop"
  | "call_ends"
  | "changed_since"
  | "choices_unknown"
  | "margin_lacks_calls"
  | "referred_to"
  | "replay_cut_short"
  | "step_ends"
  | "sums_lack_tenants"
  | "version_scheduled";

/** These stay in English. Most are about rate sheets, bank statements, carriers' bills and migrations. */
type InEnglish =
  | "all_answered"
  | "being_ported"
  | "callers_ungrouped"
  | "condition_ignored"
  | "currency_assumed"
  | "currency_differs"
  | "default_set"
  | "grouped_number"
  | "hears_voicemail"
  | "national_number"
  | "no_account"
  | "no_extensions"
  | "nothing_matches"
  | "other_prices"
  | "outside_period"
  | "prices_not_compared"
  | "queue_staffed"
  | "rows_noted"
  | "saved_mapping"
  | "signs_contradicted"
  | "stream_fails"
  | "stream_listens"
  | "talks_to_bot"
  | "trunk_candidate"
  | "unclear_date"
  | "unclear_decimal_mark"
  | "unclear_unit"
  | "unknown_outcome"
  | "unknown_word"
  | "unread_terms"
  | "unset_variable"
  | "vendor_unsupported";

type None<Codes extends never> = Codes;

export type Unworded = None<Exclude<Code, keyof Tables | ReadByPage | InEnglish>>;
