//! Notices of missed calls. `apply` queues a task for each inbound call that may have been missed, and a job decides by
//! the call history. The task names only the call, so the outbox holds no caller's number.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{CallDirection, Cdr, DecisionKind};
use crate::config::{Common, Number, ValidationError, check_email};
use crate::outbox::{Task, TaskStatus};
use crate::shares::{Share, TenantShares};
use crate::tables::State;

const EMAILS_MAX: usize = 10;
/// Two parts in GSM characters.
const TEXT_CHARS_MAX: usize = 306;
/// A CDR that arrives later than this, as from a backup or another cluster, causes no notice.
const FRESH_MS: u64 = 3_600_000;

/// The notices about a DID's missed calls.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct MissedCallNotices {
    /// E-mail addresses. Up to 10 addresses that get an e-mail for each call that reached nobody and left no message.
    /// Example: `["office@example.com"]`.
    #[n(1)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub emails: Vec<String>,
    /// Text to the caller. Up to 306 characters that the DID sends by SMS to a caller who has reached nobody. Only a
    /// domestic mobile gets it, at most once in 24 hours, and not after STOP. The DID needs `sms`.
    /// Example: `"Sorry that we missed you. We will call you back."`.
    #[n(2)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub text: String,
}

impl MissedCallNotices {
    pub(crate) fn check(&self, did: &Number) -> Result<(), ValidationError> {
        const FIELD: &str = "missed_calls";
        let why = if !did.number.starts_with('+') {
            reason!(NotApplicable as not_own_number, "applies only to DIDs")
        } else if self.emails.len() > EMAILS_MAX {
            reason!(BadList as at_most(most = EMAILS_MAX), "has more than {EMAILS_MAX} addresses")
        } else if self.text.chars().count() > TEXT_CHARS_MAX {
            reason!(TooLong as too_long(most = TEXT_CHARS_MAX), "has a text of more than {TEXT_CHARS_MAX} characters")
        } else if !self.text.is_empty() && did.sms.is_none() {
            reason!(
                WrongState as sms_off,
                "has a text, but the number has no SMS; turn that on, or remove the text"
            )
        } else {
            return self.emails.iter().try_for_each(|address| check_email(FIELD, address));
        };
        Err(ValidationError::new(FIELD, why))
    }

    /// The DID that the call of this CDR has dialled, with its notices. Only a call's first CDR has them.
    pub fn of<'a>(common: &'a Common, cdr: &Cdr) -> Option<(&'a str, &'a MissedCallNotices)> {
        let summary = cdr.summary.as_deref();
        let direction = summary.map_or(cdr.direction, |summary| summary.direction);
        if direction != CallDirection::Inbound || (summary.is_none() && cdr.attempt != 1) {
            return None;
        }
        let dialled = summary.map(|summary| summary.timeline.dialled()).filter(|number| !number.is_empty());
        let did = common.find::<Number>(cdr.tenant, dialled.unwrap_or(&cdr.to.number))?;
        Some((&did.number, did.missed_calls.as_deref()?))
    }
}

/// Queues the notices of a call in which nobody was connected, while the tenant's share has room.
pub(crate) fn queue_notices(state: &mut State, cdr: &Cdr) {
    if MissedCallNotices::of(&state.common, cdr).is_none() || state.time.since_ms(cdr.end) > FRESH_MS {
        return;
    }
    let mut entries = cdr.summary.iter().flat_map(|summary| summary.timeline.entries());
    let is_served =
        |kind| matches!(kind, DecisionKind::Connected | DecisionKind::Conference | DecisionKind::Callback);
    // A flood of calls must leave room for the e-mails about orders and payments.
    let (own, all) =
        (state.outbox.used_by(cdr.tenant, Share::PendingNotices), state.outbox.total(Share::PendingNotices));
    let shares = TenantShares::of(&state.common, &state.commerce, cdr.tenant);
    let has_room = shares.check(Share::PendingNotices, own.saturating_mul(2), all.saturating_mul(2)).is_ok();
    if has_room && !entries.any(|entry| is_served(entry.decision.kind)) {
        let status = TaskStatus { since: state.time, ..TaskStatus::default() };
        state.outbox.insert(Task::MissedCall(cdr.tenant, cdr.call), status);
    }
}
