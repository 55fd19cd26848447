import { t } from "..";
import type { Wordings } from "./reword";

/** Warnings about saved settings, without the resource that they begin with. */
export const WARNINGS: Wordings = [
  [/names (\S+), which does not exist|names (\S+), which is not an extension, a/, t("The number $1 does not exist.")],
  [/names (\S+), which is not an extension/, t("$1 is not an extension.")],
  [/names (.+), which this change deletes/, t("It still uses $1, which this change deletes.")],
  [/names (\S+), which is not (?:a|its) DID/, t("$1 is not one of your numbers.")],
  [/names (\S+), which is not a location/, t("$1 does not exist.")],
  [/^appointment .* is deleted with .* (\S+)$/, t("A scheduled call is deleted with $1.")],
  [/has no members, so/, t("It has no members, so nobody rings.")],
  [/overflow leads back/, t("Unanswered calls return to this group, ring once more and then end.")],
  [/new account, (\S+) gets no voicemail/, t("$1 gets no voicemail or faxes until the address is confirmed.")],
  [
    /new account, (\S+) gets emergency/,
    t("$1 gets emergency notifications without names and addresses until it accepts an invitation as a user."),
  ],
  [/^user (\S+) has created tokens.*: (.+)/, t("These API tokens of $1 keep working until you revoke them: $2")],
  [/^number (\S+) is ageing until ([\d-]+)/, t("Until $2, $1 may still get calls for its former owner.")],
  [/for the month so far at once/, t("The former issuer invoices the month so far at once.")],
  [
    /public holidays only until the end of (\d+)/,
    t("Public holidays are known only until the end of $1. Add the later ones yourself."),
  ],
  [
    /(\S+) is an emergency number and an internal number, so/,
    t("$1 is an emergency number, so the internal number cannot be dialled."),
  ],
  [
    /(\S+) is an emergency number and an internal number, and/,
    t("$1 reaches the internal number instead of the emergency service."),
  ],
  [
    /locations (.+) and (.+) both have the network (\S+),/,
    t(
      "$1 and $2 both have the network $3. Emergency calls from there present $1, unless the phone or extension" +
        " names the other.",
    ),
  ],
  [
    /emergency calls have no route/,
    t("Emergency calls have no route. The provider must add a trunk with a proxy and prefixes."),
  ],
  [/has no emergency numbers/, t("Emergency calls do not work, because there are no dial rules.")],
  [/extension (\S+) has no location/, t("Extension $1 has no location, and there is no default location")],
  [/has no location for/, t("There is no location, so emergency calls may carry no address")],
  [
    /the feature code .*?([*\d]+)\)?, which takes precedence/,
    t("A feature code collides with $1, which takes precedence."),
  ],
  [/no node listens on this transport/, t("This transport is not available, so phones get the default one.")],
  [/has no certificate for each node/, t("Phones connect only if they trust the provider's own certificates.")],
  [/its model is not listed/, t("Its model is not listed, so it gets the vendor's usual file, which may not fit.")],
  [/display links keep working/, t("The wallboard's display links keep working. Revoke those that the person knows.")],
  [/^(\d+) more; see/, t("The overview has more warnings: $1")],
];
