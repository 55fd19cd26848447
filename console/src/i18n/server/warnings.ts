import { t } from "..";
import type { Wordings } from "./reword";

const day = (time: string): string => time.slice(0, "2027-01-31".length);

/** Warnings about saved settings, without the resource that they are about. */
export const WARNINGS = {
  unknown_number: ({ number }) => t("The number {number} does not exist.", { number }),
  not_an_extension: ({ number }) => t("{number} is not an extension.", { number }),
  names_foreign_did: ({ number }) => t("{number} is not one of your numbers.", { number }),
  scheduled_call_deleted: ({ name }) => t("A scheduled call is deleted with {name}.", { name }),
  empty_group: () => t("It has no members, so no phone is called."),
  overflow_loop: () => t("Unanswered calls return here, ring once more and then end."),
  no_mail_on_probation: ({ email }) =>
    t("{email} gets no voicemail or faxes until the address is confirmed.", { email }),
  no_details_on_probation: ({ email }) =>
    t(
      "{email} gets emergency notifications without names and addresses until it accepts an invitation as" + " a user.",
      { email },
    ),
  tokens_remain: ({ email, tokens }) =>
    t("These API tokens of {email} keep working until you revoke them: {tokens}", { email, tokens }),
  number_ageing: ({ number, until }) =>
    t("Until {until}, {number} may still get calls for its former owner.", { number, until: day(until) }),
  customers_repriced: ({ count, day: from, notified }) =>
    t("Customers who pay other prices from {day}: {count}. Of those, {notified} get a notice by e-mail.", {
      count,
      day: from,
      notified,
    }),
  latest_cdrs_only: () => t("Only the latest calls were tried."),
  issuer_changed: () => t("The former issuer invoices the month so far at once."),
  holidays_run_out: ({ year }) =>
    t("Public holidays are known only until the end of {year}. Add the later ones yourself.", { year }),
  hidden_by_emergency_number: ({ number }) =>
    t("{number} is an emergency number, so the internal number cannot be dialled.", { number }),
  hides_emergency_number: ({ number }) =>
    t("{number} reaches the internal number instead of the emergency service.", { number }),
  no_emergency_route: () =>
    t("Emergency calls have no route. The provider must add a trunk with a proxy and prefixes."),
  no_emergency_numbers: () => t("Emergency calls do not work, because there are no dial rules."),
  no_location_of: ({ extension }) =>
    t("Extension {extension} has no location, and there is no default location", { extension }),
  no_locations: () => t("There is no location, so emergency calls may carry no address"),
  feature_code_hidden: ({ number }) => t("A feature code collides with {number}, which takes precedence.", { number }),
  transport_unavailable: () => t("This transport is not available, so phones get the default one."),
  untrusted_certificates: () => t("Phones connect only if they trust the provider's own certificates."),
  model_not_listed: () => t("Its model is not listed, so it gets the vendor's usual file, which may not fit."),
  display_links_remain: () => t("The wallboard's display links keep working. Revoke those that the person knows."),
  more_warnings: ({ count }) => t("The overview has more warnings: {count}", { count }),
  names_deleted: ({ kind, name }, _, names) =>
    t("It still uses {name}, which this change deletes.", { name: names.of(kind.replace(" ", "_"), name) }),
  shared_network: ({ first, second, network }, _, names) =>
    t(
      "{first} and {second} both have the network {network}. Emergency calls from there present {first}, unless" +
        " the phone or extension names the other.",
      { first: names.of("location", first), second: names.of("location", second), network },
    ),
  transport_not_served: () => t("This transport is not available, so phones get no configuration."),
} satisfies Wordings;
