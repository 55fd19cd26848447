import { t } from "..";
import type { Wordings } from "./reword";

/** Refusals that need words of their own. They come before the general forms. */
export const REFUSALS: Wordings = [
  [/the account lacks (\S+) (\w+)/, t("Your credit is $1 $2 short. Top it up.")],
  [/card payments are not set up/, t("Card payments are not set up. Ask your provider.")],
  [
    /(?:ask|contact) (?:your|the) provider$|operator must activate|all nodes are upgraded|has no mail relay/,
    t("Your provider must make this possible first. Contact your provider."),
  ],
  [/^(\S+) is (?:not|no longer) available; choose/, t("$1 is not available. Choose another number.")],
  [/^(.+) is out of stock/, t("$1 is out of stock.")],
  [
    /^(.+) (?:is not on sale|has no price in|is not in the catalogue|is sold in)/,
    t("$1 is not on sale for this account."),
  ],
  [/order is already completed/, t("The order is completed. Release its numbers or cancel its add-ons instead.")],
  [/saved card is being charged/, t("A saved card is being charged for this invoice.")],
  [/at least the amount of one top-up/, t("Enter at least the amount of one top-up.")],
  [/has more decimal places/, t("The amount has too many decimal places.")],
  [/wrong length or wrong check digits/, t("The length or the check digits are wrong.")],
  [/^has (.+) in .*invoices cannot print/, t("Invoices cannot show $1. Use Latin, Greek or Cyrillic letters.")],
  [
    /port order can be changed only|cannot change after the submission|port order has ended|already been ported/,
    t("The port order cannot be changed at this stage."),
  ],
  [/one of the numbers that stay/, t("Enter one of the numbers that stay with your present carrier.")],
  [/is being ordered, ported in/, t("This number is being ordered, ported or given back.")],
  [
    /not one of the tenant's (?:DIDs|numbers)|applies only to DIDs|not in service at this tenant/,
    t("This needs one of your own phone numbers."),
  ],
  [/^(".*") is (?:not a dialable|neither an extension)/, t("$1 is neither an extension nor a complete phone number.")],
  [
    /must forward to|extension, a number of|^(?:is no|names no|is not a) number$|neither E\.|number without spaces/,
    t("Enter an extension or a complete phone number."),
  ],
  [/not (?:in )?E\.164/, t("Enter the whole number, with + and its country code.")],
  [
    /(?:is|include) an emergency number|must not use the emergency number/,
    t("An emergency number cannot be used here."),
  ],
  [/requires a `mobile`|needs a mobile number/, t("Enter the extension's mobile number first.")],
  [/requires a `pin`/, t("Set the participants' PIN first.")],
  [/one PIN is a prefix/, t("One PIN must not be the beginning of the other.")],
  [/has no participants/, t("The conference has no participants.")],
  [
    /is not (?:in this room|in that call|connected in this call)|has no other party/,
    t("This party is not in the call."),
  ],
  [
    /must be your own extension|only your own side|belongs to another user/,
    t("You can do this only for your own extension."),
  ],
  [/more than a year ahead/, t("Choose a time within the next year.")],
  [/an extension can have (\d+) at most, a tenant (\d+)/, t("The limit is $1 for an extension, and $2 in all.")],
  [/last day (\S+) is before the first day (\S+)/, t("The last day, $1, is before the first, $2.")],
  [
    /^(.+) to (.+) is not a range/,
    t(
      "$1 to $2 is no range. Both days must recur alike, and be at most a year apart (300 days if yearly, 21 if" +
        " monthly).",
    ),
  ],
  [/is not (?:an agent|a member) of/, t("This extension is not a member.")],
  [/must be a supervisor or an administrator/, t("Choose a supervisor or an administrator with a confirmed address.")],
  [/is needed for `exit`|needs an `exit`/, t("Leaving the queue needs both a key and a destination.")],
  [/must be one digit/, t("Enter one digit, * or #.")],
  [/placeholder in its host/, t("The host name must not contain a placeholder.")],
  [/`delay` must be at most (\w+), and shorter/, t("The delay must be at most $1, and shorter than the ring time.")],
  [/has no `recording`|may not record|plans do not include/, t("This feature is not enabled for you.")],
  [/no room for more voicemail/, t("The storage is full. Delete some messages.")],
  [/has opted out/, t("The recipient has opted out of your SMS, and can send START to get them again.")],
  [/has no SMS; turn|does not list extension/, t("Turn on SMS for this sender in the number's settings.")],
  [/cannot receive SMS|sender's own number/, t("This number cannot receive your SMS.")],
  [/which the account does not allow/, t("Your account does not allow this kind of destination.")],
  [/is abroad, and a new account/, t("A new account can send only within its country.")],
  [
    /shorten it to (\S+) characters, or to (\d+)/,
    t("Shorten the text to $1 characters, or to $2 with emoji or non-Latin letters."),
  ],
  [/feature code `account_code` is switched off/, t("Switch on the feature code for account codes first.")],
  [
    /^are ambiguous: \S+ \((\S+)\) collides with \S+ \((\S+)\)/,
    t("The codes $1 and $2 collide. Change one, or switch it off."),
  ],
  [/collides with the .*?([*\d]+)\)?(?:[;,]|$)/, t("A feature code collides with $1. Change it, or switch it off.")],
  [
    /cannot have (.+) for .*a code is '\*' and up to (\d+)/,
    t("$1 is not valid. A code is * and up to $2 digits and stars."),
  ],
  [/one or two digits/, t("A key has one or two digits, and needs a number.")],
  [/must be another extension|belong to this person alone/, t("Choose another extension, which takes over.")],
  [/this phone cannot combine|cannot be provisioned for this phone/, t("This phone does not support that.")],
  [/give a name or a company/, t("Enter a name or a company.")],
  [
    /needs a road|needs a house_number/,
    t("Enter the street, and the house number in digits. Letters belong in its suffix."),
  ],
  [/must start with a letter/, t("Start with a letter.")],
  [/not confirmed yet|not yet accepted an invitation/, t("The invitation must be accepted first.")],
  [
    /has no user here|cannot log in here|not in a domain of this identity/,
    t("This address cannot log in here. Ask your administrator."),
  ],
  [/must (?:not contain a|have no) password/, t("The address must not contain a password.")],
  [/must end before any/, t("The address must not contain ? or #.")],
  [/needs `dial_rules`/, t("Set the country of the dial rules first.")],
  [/select a speech service|needs a `service`/, t("Choose a speech service that can do this.")],
  [
    /up to (\d+) `networks` that/,
    t("Enter up to $1 networks that do not overlap, none wider than /8 (IPv4) or /16 (IPv6)."),
  ],
  [/a list of up to (\d+) networks/, t("Enter up to $1 addresses or networks, such as 198.51.100.0/24.")],
  [/"([^"]*)" is neither an address nor/, t("$1 is neither an address nor a network such as 198.51.100.0/24.")],
  [/"([^"]*)" has bits set behind its/, t("$1 is not the first address of its network.")],
  [/^must be within (\S+); your provider/, t("Use a name within $1. Your provider can enter another domain.")],
];
