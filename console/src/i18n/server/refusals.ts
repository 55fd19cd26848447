import { t } from "..";
import { formatDate } from "../../kit/format";
import type { Wordings } from "./reword";

/** Refusals that need words of their own. */
export const REFUSALS = {
  credit_short: ({ amount, currency }) =>
    t("Your credit is {amount} {currency} short. Top it up.", { amount, currency }),
  no_card_payments: () => t("Card payments are not set up. Ask your provider."),
  ask_provider: () => t("Your provider must make this possible first. Contact your provider."),
  number_taken: ({ number }) => t("{number} is not available. Choose another number.", { number }),
  out_of_stock: ({ name }) => t("{name} is out of stock.", { name }),
  not_on_sale: ({ name }) => t("{name} is not on sale for this account.", { name }),
  minimum_term: ({ day }) =>
    t("The minimum term lasts until {date}. You can order a cheaper plan in its last month.", {
      date: formatDate(day, "UTC"),
    }),
  order_completed: () => t("The order is completed. Release its numbers or cancel its add-ons instead."),
  being_debited: () => t("A direct debit is collecting this invoice."),
  card_being_charged: () => t("A saved card is being charged for this invoice."),
  below_top_up: () => t("Enter at least the amount of one top-up."),
  too_many_decimals: () => t("The amount has too many decimal places."),
  bad_check_digits: () => t("The length or the check digits are wrong."),
  unprintable: ({ value }) => t("Invoices cannot show {value}. Use Latin, Greek or Cyrillic letters.", { value }),
  page_needs_recording: () => t("A call to a paging group must play a recording or a call flow."),
  may_not_page: () => t("This extension may not page the group."),
  port_order_fixed: () => t("The port order cannot be changed at this stage."),
  not_a_staying_number: () => t("Enter one of the numbers that stay with your present carrier."),
  number_in_transit: () => t("This number is being ordered, ported or given back."),
  not_own_number: () => t("This needs one of your own phone numbers."),
  not_dialable: ({ value }) => t("{value} is neither an extension nor a complete phone number.", { value }),
  needs_number: () => t("Enter an extension or a complete phone number."),
  not_e164: () => t("Enter the whole number, with + and its country code."),
  emergency_number: () => t("An emergency number cannot be used here."),
  needs_mobile: () => t("Enter the extension's mobile number first."),
  needs_room_pin: () => t("Set the participants' PIN first."),
  ambiguous_pin: () => t("One PIN must not be the beginning of the other."),
  empty_conference: () => t("The conference has no participants."),
  not_in_call: () => t("This party is not in the call."),
  only_own_extension: () => t("You can do this only for your own extension."),
  too_far_ahead: () => t("Choose a time within the next year."),
  scheduled_calls_limit: ({ per_extension, per_tenant }) =>
    t("The limit is {per_extension} for an extension, and {per_tenant} in all.", { per_extension, per_tenant }),
  ends_before_start: ({ last, first }) => t("The last day, {last}, is before the first, {first}.", { last, first }),
  bad_day_range: ({ first, last }) =>
    t(
      "{first} to {last} is no range. Both days must recur alike, and be at most a year apart (300 days if" +
        " yearly, 21 if monthly).",
      { first, last },
    ),
  not_a_member: () => t("This extension is not a member."),
  needs_supervisor: () => t("Choose a supervisor or an administrator with a confirmed address."),
  exit_incomplete: () => t("Leaving the queue needs both a key and a destination."),
  not_a_key: () => t("Enter one digit, * or #."),
  placeholder_in_host: () => t("The host name must not contain a placeholder."),
  delay_too_long: ({ most }) => t("The delay must be at most {most}, and shorter than the ring time.", { most }),
  feature_not_enabled: () => t("This feature is not enabled for you."),
  storage_full: () => t("The storage is full. Delete some messages."),
  opted_out: () => t("The recipient has opted out of your SMS, and can send START to get them again."),
  sms_off: () => t("Turn on SMS for this sender in the number's settings."),
  cannot_receive_sms: () => t("This number cannot receive your SMS."),
  class_not_allowed: () => t("Your account does not allow this kind of destination."),
  abroad_on_probation: () => t("A new account can send only within its country."),
  sms_too_long: ({ most, most_unicode }) =>
    t("Shorten the text to {most} characters, or to {most_unicode} with emoji or non-Latin letters.", {
      most,
      most_unicode,
    }),
  account_codes_off: () => t("Switch on the feature code for account codes first."),
  codes_collide: ({ code, other }) =>
    t("The codes {code} and {other} collide. Change one, or switch it off.", { code, other }),
  code_collides: ({ number }) => t("A feature code collides with {number}. Change it, or switch it off.", { number }),
  bad_feature_code: ({ value, most }) =>
    t("{value} is not valid. A code is * and up to {most} digits and stars.", { value, most }),
  bad_speed_key: () => t("A key has one or two digits, and needs a number."),
  needs_successor: () => t("Choose another extension, which takes over."),
  unsupported_by_phone: () => t("This phone does not support that."),
  needs_contact_name: () => t("Enter a name or a company."),
  number_has_contact: ({ number, name }) => t("{number} is in the phone book already, as {name}.", { number, name }),
  bad_street: () => t("Enter the street, and the house number in digits. Letters belong in its suffix."),
  needs_first_letter: () => t("Start with a letter."),
  unconfirmed: () => t("The invitation must be accepted first."),
  login_not_allowed: () => t("This address cannot log in here. Ask your administrator."),
  password_in_url: () => t("The address must not contain a password."),
  query_in_url: () => t("The address must not contain ? or #."),
  needs_dial_rules: () => t("Set the country of the dial rules first."),
  needs_speech_service: () => t("Choose a speech service that can do this."),
  bad_pbx_networks: ({ most }) =>
    t("Enter up to {most} networks that do not overlap, none wider than /8 (IPv4) or /16 (IPv6).", { most }),
  bad_networks: ({ most }) => t("Enter up to {most} addresses or networks, such as 198.51.100.0/24.", { most }),
  domain_outside: ({ domain }) => t("Use a name within {domain}. Your provider can enter another domain.", { domain }),
  needs_pin: () => t("Set a PIN first."),
} satisfies Wordings;
