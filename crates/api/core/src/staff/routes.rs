//! The routes that limited staff may use. A route that no list names refuses them.
//!
//! A word is a path below `/v1`, in which `T` is a tenant and `*` any parameter. In a list of reads, it also stands for
//! the items of that list.

use axum::http::Method;
use tandem_state::config::UserRole;

const READ_BY_ALL: &str = "accounts alerts banners blocks cdrs offers orders plans port-orders products \
    reports/traffic search tenants T/account T/addons T/blocks T/brand T/catalog T/cdrs T/extensions \
    T/interactions T/invoices T/invoices/*/calls T/invoices/*/pdf invoices T/numbers T/orders T/ledger \
    T/reports/outcomes T/reports/traffic T/shares T/standing T/subscriptions T/port-orders T/termination";

const READ_BY_SUPPORT: &str = "alerts/history bans calls changes cluster denied-phones events firmware inventory \
    sip-proxies line-tests phone-models phone-tests T/phone-tests public-holidays registered-phones registrations registrations/refused \
    reports/quality shipments T/agents T/agents/figures T/appointments T/blocklist T/busy T/calls \
    T/calls/*/quality-reports T/changes T/contacts T/devices T/emergency T/events T/explain T/feature-codes \
    T/flows T/greetings/* T/holiday-lists T/key-profiles T/locations T/mailboxes T/night-modes T/parking \
    T/queues T/queues/*/figures T/reach/* T/registrations T/registrations/refused T/reports/missed-calls \
    T/reports/quality T/ring-group-members T/ring-groups T/rotas T/rooms T/trash T/users T/users/*/view T/warnings \
    T/agents/*/workplace T/queue-calls T/registrations/ended T/reports/queues T/wallboard country-numbers \
    announcements customer-changes";

/// Lists whose items are audio.
const LISTED_BY_SUPPORT: &str = "prompt-sets T/objects";

const READ_BY_BILLING: &str = "bank-accounts bank-balances bank-transfers closed-periods dunning-policies \
    exchange-rates issuers journal payments rate-decks rate-decks/*/rates rate-decks/*/versions reports/balances \
    reports/inventory reports/receivables reports/sales reports/tax T/billing-details T/invoice-preview T/invoice-preview/pdf \
    T/invoices/*/ubl T/payment-settings T/payments T/prices mandates debit-collections debit-collection-preview \
    T/invoices/*/reissue T/statement T/statement/pdf tax-rules reports/below-cost customer-changes \
    reports/lost-customers reports/margins reports/recurring-revenue";

/// [`super::check_change`] limits the fields.
const WRITTEN_BY_SUPPORT: &str = "changes/*/undo line-tests T/agents/* T/blocklist T/changes/*/undo \
    T/extensions/* T/holiday-lists/* T/night-modes/*/state T/numbers/* T/queues/* T/reach/* T/ring-groups/* \
    T/ring-groups/*/members/* T/agents/*/queues/* T/queues/*/agents/* T/extension-changes T/impact T/rotas/*";

const DELETED_BY_SUPPORT: &str = "bans/* line-tests/* T/queues/*/agents/*";

const WRITTEN_BY_BILLING: &str = "bank-statements bank-transfers/*/assign bank-transfers/*/ignore \
    bank-accounts/* bank-balances bank-transfers/*/classify bank-transfers/*/unassign T/ledger/*/reverse \
    closed-periods exchange-rates/* invoices/*/acknowledge-fault plans/* rate-decks/* rate-decks/*/versions \
    T/bank-transfers T/billing-details T/charges T/invoices T/invoices/*/credit-note-preview \
    T/invoices/*/credit-notes T/ledger T/payments/*/refunds T/prices/* T/quote T/rerate \
    T/standing/postpone-dunning T/write-offs T/mandate T/payments/*/return T/payments/*/undo-return \
    debit-collections debit-collections/*/cancel debit-collections/*/confirm T/invoices/*/reissue tax-rules/* \
    impact";

/// A collection file has the customers' IBANs, so a viewer does not get it.
const DOWNLOADED_BY_BILLING: &str = "debit-collections/*/file";

const DELETED_BY_BILLING: &str = "T/mandate";

/// No other limited role has these routes.
const READ_BY_COMPLIANCE: &str = "legal-holds disclosure number-holders warrants warrant-changes";

const READ_BY_SUPPORT_AND_COMPLIANCE: &str = "caller-screening caller-screening/*/versions trunks";

const WRITTEN_BY_COMPLIANCE: &str =
    "warrants/* legal-holds/* caller-screening/* caller-screening/*/versions caller-screening/*/versions/*";

/// Whether only the role `compliance` may use a route, or learn of its use. `path` is that of the OpenAPI document.
pub(crate) fn is_secret(path: &str) -> bool {
    path.starts_with("/v1/warrant")
}

/// Whether a count of a route's requests would tell a reader of the metrics about an authority's order.
pub(crate) fn is_unmeasured(path: &str) -> bool {
    is_secret(path) || ["/v1/legal-holds", "/v1/disclosure"].iter().any(|start| path.starts_with(start))
}

/// The limited roles that may use a route.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Grant {
    support: bool,
    billing: bool,
    compliance: bool,
    is_read: bool,
}

impl Grant {
    /// `path` is that of the OpenAPI document.
    pub(crate) fn of(method: &Method, path: &str) -> Grant {
        let path = path.trim_start_matches("/v1/").replace("tenants/{tenant}/", "T/");
        let path = Vec::from_iter(path.split('/').map(|part| if part.starts_with('{') { "*" } else { part }))
            .join("/");
        let parent = path.strip_suffix("/*").filter(|list| !list.ends_with('*'));
        let has = |list: &str| list.split(' ').any(|word| word == path);
        let reads = |list: &str| list.split(' ').any(|word| word == path || Some(word) == parent);
        if has(DOWNLOADED_BY_BILLING) {
            return Grant { support: false, billing: true, compliance: false, is_read: false };
        }
        let is_shared = reads(READ_BY_SUPPORT_AND_COMPLIANCE);
        let compliance = match *method {
            Method::GET => reads(READ_BY_ALL) || is_shared || reads(READ_BY_COMPLIANCE),
            _ => has(WRITTEN_BY_COMPLIANCE),
        };
        let (support, billing) = match *method {
            Method::GET if reads(READ_BY_ALL) => (true, true),
            Method::GET => {
                (is_shared || reads(READ_BY_SUPPORT) || has(LISTED_BY_SUPPORT), reads(READ_BY_BILLING))
            }
            Method::DELETE => (has(DELETED_BY_SUPPORT), has(DELETED_BY_BILLING)),
            _ => (has(WRITTEN_BY_SUPPORT), has(WRITTEN_BY_BILLING)),
        };
        Grant { support, billing, compliance, is_read: method == Method::GET }
    }

    pub(crate) fn has(self, role: UserRole) -> bool {
        match role {
            UserRole::Support => self.support,
            UserRole::Billing => self.billing,
            UserRole::Compliance => self.compliance,
            _ => self.is_read && (self.support || self.billing),
        }
    }
}
