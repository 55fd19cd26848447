// The API's refusals by their `reason` or `code`. They apply if `server/` has no wording for the sentence.

import { t } from ".";

/** These say all that the server's sentence does. */
const COMPLETE: Record<string, string> = {
  bad_number: t("This number is not valid here."),
  bad_email: t("Enter an address such as ann@example.com."),
  weak_password: t("This is too short, or too easy to guess."),
  duplicate: t("This is already in use."),
  already_exists: t("This is already in use."),
  already_in_use: t("This is already in use."),
  loop: t("Calls would go round in a loop."),
  emergency_number: t("Dial emergency numbers from a phone."),
  not_connected: t("The call is not connected."),
  unauthorized: t("The login is wrong or has expired."),
  account_frozen: t("Changes are not possible while this account is frozen."),
  too_many_requests: t("Too many attempts. Try again later."),
  not_found: t("This item does not exist, or was deleted."),
  no_quorum: t("The result is unknown. Check it before you try again."),
  timeout: t("The result is unknown. Check it before you try again."),
  internal: t("The request failed."),
  node_unreachable: t("This is not available at present."),
  node_behind: t("This is not available at present."),
  upgrade_pending: t("This is not available at present."),
  unavailable: t("This is not available at present."),
};

/** These need the server's sentence too, for the limit or the name in it. */
const PARTIAL: Record<string, string> = {
  out_of_range: t("The value is too small or too large."),
  too_long: t("This is too long."),
  too_large: t("This is too long."),
  required: t("A value is missing."),
  too_many: t("A limit is reached."),
  limit_reached: t("A limit is reached."),
  spend_limit_reached: t("A limit is reached."),
  in_use: t("This is still in use."),
  active_calls: t("This is still in use."),
  unknown_reference: t("This item does not exist, or was deleted."),
  insufficient_credit: t("Your credit is not enough."),
  payment_required: t("Your credit is not enough."),
  not_allowed: t("This is not allowed."),
  forbidden: t("This is not allowed."),
  number_class_barred: t("This is not allowed."),
  invalid_value: t("The value is not valid."),
};

export const refusalText = (code: string, reason = "", english = ""): string =>
  COMPLETE[reason] ?? COMPLETE[code] ?? `${PARTIAL[reason] ?? PARTIAL[code] ?? t("The request failed.")} (${english})`;
