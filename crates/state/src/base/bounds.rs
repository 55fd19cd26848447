//! Size limits for everything in the replicated state, and helpers that check them. `apply` refuses anything larger, so
//! that no client, phone or faulty node can make a replica grow without bound.

use tandem_callflow::{Reason, reason};

use crate::calls::Party;
use crate::config::ValidationError;
use crate::outcome::Refusal;

/// Outcomes kept per node for retries; the oldest are evicted first.
pub const OUTCOMES_MAX: usize = 4096;
/// Deduplication windows: one for each node that has proposed, including former members.
pub const WINDOWS_MAX: usize = 1024;
/// Cluster members.
pub const NODES_MAX: usize = 64;
/// The default limit on an extension's concurrent calls.
pub const EXTENSION_CALLS: u32 = 10;
/// Rows of failed authentications; the oldest are evicted first.
pub const AUTH_FAILURES_MAX: usize = 10_000;
/// Failed authentications that one command can report.
pub const AUTH_FAILURES_PER_COMMAND_MAX: usize = 64;
/// How long a failed authentication is kept after its last occurrence.
pub const AUTH_FAILURE_KEPT_MS: u64 = 24 * 3600 * 1000;
/// A repeated authentication failure emits another event only after a gap of this length.
pub const AUTH_FAILURE_EVENT_GAP_MS: u64 = 600 * 1000;
/// A host is banned at this many failed logins in a minute.
pub const FAILED_LOGINS_MAX: u32 = 30;
/// The duration of a ban.
pub const BAN_MS: u64 = 900 * 1000;
/// Service addresses of one node.
pub const ADDRESSES_MAX: usize = 8;
/// The longest lease that a node may request.
pub const LEASE_MS_MAX: u64 = 60_000;
/// Trunks in the cluster.
pub const TRUNKS_MAX: usize = 1_000;
/// Rate decks in the cluster.
pub const RATE_DECKS_MAX: usize = 1_000;
/// Markups in a row, each on the rate deck of the one before.
pub const MARKUPS_MAX: usize = 4;
/// Inline rates of one rate deck.
pub const RATES_MAX: usize = 5_000;
/// Mail relays (SMTP servers).
pub const MAIL_RELAYS_MAX: usize = 100;
/// Internal networks that call flow webhooks may reach.
pub const INNER_NETWORKS_MAX: usize = 1_000;
/// Versions of all rate decks together.
pub const RATE_TABLES_MAX: usize = 10_000;
/// Corrections in one re-rating.
pub const CORRECTIONS_MAX: usize = 10_000;
/// Billing plans.
pub const PLANS_MAX: usize = 1_000;
/// Invoice issuers.
pub const ISSUERS_MAX: usize = 100;
/// Invoices of all tenants.
pub const INVOICES_MAX: usize = 5_000_000;
/// Products in the catalogue.
pub const PRODUCTS_MAX: usize = 10_000;
/// Number ranges.
pub const NUMBER_RANGES_MAX: usize = 100_000;
/// Handsets, in stock or sold.
pub const HANDSETS_MAX: usize = 500_000;
/// Each of these: number suppliers, payment gateways, redirect services, dunning policies and sign-up pages.
pub const PARTNERS_MAX: usize = 1_000;
/// Items of one order.
pub const ORDER_ITEMS_MAX: usize = 100;
/// Numbers of one port order.
pub const PORT_NUMBERS_MAX: usize = 1_000;
/// A tenant's pending orders, and its open port orders.
pub const PENDING_MAX: u32 = 20;
/// The card payments that a tenant can start in 24 hours.
pub const PAYMENTS_PER_DAY_MAX: u32 = 100;
/// The orders, the port orders and the payments that the state keeps for each tenant. The ledger keeps their amounts.
pub const RECORDS_KEPT: usize = 2_000;
/// The customers of one change of many. Calls wait while it is applied.
pub const CHANGED_CUSTOMERS_MAX: usize = 1_000;
/// The changes of many customers that the state keeps for the provider, and for each reseller.
pub const CUSTOMER_CHANGES_KEPT: u32 = 50;
/// The announcements of maintenance, past ones included.
pub const ANNOUNCEMENTS_MAX: usize = 100;
/// Bytes of a text that staff write to customers.
pub const PARAGRAPHS_MAX: usize = 2_000;
/// Bytes of a URL.
pub const URL_MAX: usize = 2_048;
/// Milliseconds in 24 hours.
pub const DAY_MS: u64 = 24 * 3_600_000;
/// Currencies with a spend cap.
pub const SPEND_CAPS_MAX: usize = 200;
/// Exchange rates of the provider.
pub const EXCHANGE_RATES_MAX: usize = 1_000;
/// Tax rules of the provider.
pub const TAX_RULES_MAX: usize = 1_000;
/// CDR feeds.
pub const CDR_FEEDS_MAX: usize = 100;
/// User accounts.
pub const USERS_MAX: usize = 500_000;
/// API tokens and sessions.
pub const TOKENS_MAX: usize = 10_000;
/// Bytes of the image in a brand's logo.
pub const LOGO_BYTES_MAX: usize = 48 * 1024;
/// Files of all tenants together.
pub const OBJECTS_MAX: usize = 100_000;
/// Bytes of one file.
pub const FILE_MAX: u64 = 32 * 1024 * 1024;
/// Voicemail messages of all tenants together.
pub const MESSAGES_MAX: usize = 200_000;
/// Recordings in the whole cluster.
pub const RECORDINGS_MAX: usize = 1_000_000;
/// Scheduled calls of all tenants together.
pub const SCHEDULED_CALLS_MAX: usize = 100_000;
/// Undelivered instant messages (SIP MESSAGE) of all tenants together.
pub const INSTANT_MESSAGES_MAX: usize = 100_000;
/// Bytes of an instant message.
pub const INSTANT_MESSAGE_BYTES_MAX: usize = 2_048;
/// SIP subscriptions of all phones together.
pub const SUBSCRIPTIONS_MAX: usize = 500_000;
/// Idempotency keys of API clients kept at once.
pub const KEYS_MAX: usize = 100_000;
/// How long an idempotency key is kept.
pub const KEY_KEPT_MS: u64 = 24 * 3600 * 1000;
/// Idempotency keys of commands that nodes propose for themselves.
pub const NODE_KEYS_MAX: usize = 100_000;
/// How long a node's idempotency key is kept: longer than the node retries the command.
pub const NODE_KEY_KEPT_MS: u64 = 600 * 1000;
/// Changes in one `Configure`.
pub const CHANGES_MAX: usize = 65_536;
/// Rows that one `Tick` expires at most; the next tick continues.
pub const EXPIRED_PER_TICK_MAX: usize = 5_000;
/// Bindings of one extension.
pub const BINDINGS_PER_EXTENSION_MAX: usize = 32;
/// The longest coarse expiry of a binding, from the timestamp of the log entry.
pub const BINDING_KEPT_MS: u64 = 30 * 24 * 3600 * 1000;
/// Legs of one call.
pub const LEGS_MAX: usize = 32;
/// Attempts of one call, and so the highest attempt number.
pub const ATTEMPTS_MAX: u32 = 64;
/// Legs of one call from state machine version 5 on, in which it may ring a ring group.
pub const GROUP_LEGS_MAX: usize = 256;
/// Attempts of such a call.
pub const GROUP_ATTEMPTS_MAX: u32 = 512;

/// Carriers per attempt whose results are recorded.
pub const CARRIERS_MAX: usize = 10;
/// Steps on a program's path.
pub const STEPS_MAX: usize = 16;
/// Bytes of a call flow step's replicated state.
pub const STEP_STATE_MAX: usize = 4_096;
/// `Path` entries of a binding.
pub const PATH_MAX: usize = 8;
/// Entries of a dialog's route set.
pub const ROUTES_MAX: usize = 16;
/// Bytes of an SDP body.
pub const SDP_MAX: usize = 16_384;
/// Bytes of a stored INVITE.
pub const INVITE_MAX: usize = 8_192;
/// Bytes of a URI or name-addr in a SIP header.
pub const URI_MAX: usize = 512;
/// Bytes of a Call-ID.
pub const CALL_ID_MAX: usize = 256;
/// Bytes of a `User-Agent`; longer values are truncated.
pub const USER_AGENT_MAX: usize = 128;
/// Bytes of a party's number; longer values are truncated.
pub const PARTY_NUMBER_MAX: usize = 64;
/// Bytes of a display name; a call party's is truncated if longer.
pub const DISPLAY_NAME_MAX: usize = 128;
/// Bytes of an identifying name (tenant, node, site, token).
pub const NAME_MAX: usize = 63;
/// Bytes of the action in an `Audit` command.
pub const ACTION_MAX: usize = 256;
/// Bytes of a domain or host.
pub const HOST_MAX: usize = 253;

/// Fraud detection: the default limit on an extension's outbound calls per minute, before it is blocked.
pub const CALLS_PER_MINUTE: u32 = 30;
/// Fraud detection: the default limit on countries per day that an extension is the first of its tenant to call, before
/// it is blocked.
pub const NEW_COUNTRIES: u32 = 10;
/// Fraud detection: barred calls that an extension can try in a minute, before it is blocked.
pub const BARRED_PER_MINUTE: u32 = 10;

/// Builds the refusal for an invalid field.
pub(crate) fn invalid(field: impl Into<String>, why: Reason) -> Refusal {
    Refusal::Invalid { field: field.into(), why }
}

/// Refuses a string that is longer than `max` bytes.
pub(crate) fn check_len(field: &str, text: &str, max: usize) -> Result<(), Refusal> {
    if text.len() > max {
        return Err(invalid(field, reason!(TooLong as too_long(most = max), "is longer than {max} bytes")));
    }
    Ok(())
}

/// Refuses a string that is blank or longer than `max` bytes.
pub(crate) fn check_non_blank_len(field: &str, text: &str, max: usize) -> Result<(), Refusal> {
    if text.trim().is_empty() {
        return Err(invalid(field, reason!(Required as required, "is empty")));
    }
    check_len(field, text, max)
}

/// Validates a text for customers, which may have line breaks.
pub(crate) fn check_paragraphs(field: &'static str, text: &str) -> Result<(), ValidationError> {
    if text.len() <= PARAGRAPHS_MAX && text.chars().all(|c| c == '\n' || !c.is_control()) {
        return Ok(());
    }
    let why = reason!(
        TooLong as too_long(most = PARAGRAPHS_MAX),
        "is longer than {most} bytes, or has a control character other than a line feed"
    );
    Err(ValidationError::new(field, why))
}

/// Truncates a string to at most `max` bytes, at a character boundary.
pub fn truncate(text: &str, max: usize) -> &str {
    let mut end = text.len().min(max);
    while !text.is_char_boundary(end) {
        end -= 1;
    }
    text.get(..end).unwrap_or_default()
}

/// Truncates a party's number and display name to their limits.
pub fn truncate_party(party: &Party) -> Party {
    Party {
        number: truncate(&party.number, PARTY_NUMBER_MAX).to_owned(),
        name: truncate(&party.name, DISPLAY_NAME_MAX).to_owned(),
    }
}

/// Truncates untrusted input so that a refusal can quote it.
pub(crate) fn excerpt(text: &str) -> String {
    truncate(text, PARTY_NUMBER_MAX).to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_string_is_truncated_at_a_character_boundary() {
        assert_eq!(truncate("aéb", 2), "a");
        assert_eq!(truncate("aéb", 3), "aé");
        assert_eq!(truncate("ab", 9), "ab");
        assert_eq!(truncate("é", 0), "");
    }
}
