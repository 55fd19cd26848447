// Why a phone's registration was refused, and the remedy. They follow `advice` in crates/api/core/src/views/phones/ban.rs.

import { type Schemas, errorText } from "../api";
import { t } from "../i18n";
import { humanize } from "../kit";

const REASONS: Record<string, [title: string, remedy: string]> = {
  unknown_domain: [
    t("Unknown domain"),
    t("Enter the account's SIP domain as the phone's domain or server, and set its outbound proxy."),
  ],
  unknown_extension: [t("Unknown extension"), t("There is no such extension. Check the phone's user name.")],
  wrong_password: [
    t("Wrong password"),
    t("Its SIP password is wrong. Enter the extension's SIP password on the phone."),
  ],
  phone_denied: [
    t("Phone denied"),
    t("The provider does not allow this model or firmware. Update the firmware, or replace the phone."),
  ],
  network_not_allowed: [
    t("Network not allowed"),
    t(
      "The password is right, but the address is outside the allowed networks. Add it if it is the user's. Otherwise " +
        "change the stolen password.",
    ),
  ],
  no_credentials: [
    t("No password sent"),
    t("Enter a password on the phone, and check that its firewall passes responses."),
  ],
  unusable_credentials: [
    t("Unusable credentials"),
    t(
      "The phone uses another realm or kind of digest. Clear its realm, or let the extension use MD5 authentication " +
        "only.",
    ),
  ],
  stale_credentials: [
    t("Stale credentials"),
    t("The phone answers with old nonces, or from changing addresses. Restart it, or use TCP."),
  ],
  wrong_digest_uri: [
    t("Wrong digest URI"),
    t("The digest is for another URI than the request. Stop the router's SIP ALG or the proxy from rewriting it."),
  ],
  wrong_address: [
    t("Wrong SIP user"),
    t("The phone registers another user than that of its login. Set its user name to the extension's number."),
  ],
  bad_contact: [t("Invalid Contact header"), t("Switch off the router's SIP ALG, or update the phone's firmware.")],
  interval_too_brief: [t("Expiry too short"), t("Set the phone's registration expiry to at least 30 seconds.")],
  unsupported_extension: [
    t("Unsupported SIP option"),
    t("The phone requires a SIP option or a push service that is not offered. Switch that off on the phone."),
  ],
  out_of_order: [
    t("Requests out of order"),
    t("The phone repeats its Call-ID with an old CSeq. Update its firmware, or wait for its registration to expire."),
  ],
  registration_limit: [
    t("Too many registrations"),
    t("The account has all the registrations that it may have. Its provider can raise the limit."),
  ],
};

/** During an upgrade, a newer node can report a reason that this console does not know. */
export function explainRefusal({ why, advice }: Schemas["RefusedView"]) {
  const [title, remedy] = REASONS[why] ?? [humanize(why), errorText(advice)];
  return { title, remedy };
}
