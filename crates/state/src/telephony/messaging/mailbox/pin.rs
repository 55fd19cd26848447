//! The PIN of a mailbox: its strength, and its lockout.

use tandem_encoding::Record;

use super::SharedMailbox;
use crate::apply::ApplyStep;
use crate::config::Common;
use crate::event::EventKind;
use crate::ids::TenantId;
use crate::outcome::{Outcome, Refusal, Reply};
use crate::tenants::PinFailures;

/// The wrong PINs after which a mailbox is locked.
const TRIES_MAX: u32 = 5;
/// The shortest PIN for remote access.
const REMOTE_DIGITS_MIN: usize = 6;

/// A caller has entered a PIN. The caller learns the result only after the commit, so parallel calls cannot guess more
/// often than one.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct PinAttempt {
    #[n(1)]
    pub tenant: TenantId,
    #[n(2)]
    pub mailbox: String,
    /// The caller is not an extension.
    #[n(3)]
    pub is_external: bool,
    #[n(4)]
    pub is_correct: bool,
}

/// Whether a PIN is short, or follows a pattern such as 123456, 121212, 112233 or 123321.
pub(super) fn is_weak(pin: &str, mailbox: &str) -> bool {
    let digits = || pin.bytes().map(i16::from);
    let mut steps: Vec<i16> =
        digits().zip(digits().skip(1)).map(|(one, next)| (next - one).rem_euclid(10)).collect();
    let runs = 1 + steps.iter().filter(|step| **step != 0).count();
    steps.dedup();
    let repeats_after = |period: usize| digits().skip(period).zip(digits()).all(|(one, other)| one == other);
    pin.len() < REMOTE_DIGITS_MIN
        || steps.len() == 1
        || runs <= pin.len() / 2
        || (1..=pin.len() / 2).any(repeats_after)
        || digits().eq(digits().rev())
        || (mailbox.len() >= 3 && pin.contains(mailbox))
}

/// An extension's PIN has one count for all its uses from other phones.
fn failures(common: &Common, tenant: TenantId, mailbox: &str, is_external: bool) -> PinFailures {
    let own =
        common.extension(tenant, mailbox).map(|own| (own.remote_pin_failures, own.external_pin_failures));
    let shared = common.find::<SharedMailbox>(tenant, mailbox);
    let shared = shared.map(|one| (one.internal_pin_failures, one.external_pin_failures));
    let (internal, external) = own.or(shared).unwrap_or_default();
    if is_external { external } else { internal }
}

fn set_failures(common: &mut Common, attempt: &PinAttempt, now: PinFailures) {
    let (tenant, is_external) = (attempt.tenant, attempt.is_external);
    if let Some(mut own) = common.extension(tenant, &attempt.mailbox).cloned() {
        let count = if is_external { &mut own.external_pin_failures } else { &mut own.remote_pin_failures };
        *count = now;
        common.put_resource(tenant, own);
    } else if let Some(mut one) = common.find::<SharedMailbox>(tenant, &attempt.mailbox).cloned() {
        let count = if is_external { &mut one.external_pin_failures } else { &mut one.internal_pin_failures };
        *count = now;
        common.put_resource(tenant, one);
    }
}

pub(super) fn is_locked(common: &Common, tenant: TenantId, mailbox: &str, is_external: bool) -> bool {
    failures(common, tenant, mailbox, is_external).at(common.time) >= TRIES_MAX
}

/// Counts a wrong PIN, or resets the count. Refused while the mailbox is locked.
pub(crate) fn try_pin(common: &mut Common, step: &mut ApplyStep<'_>, attempt: &PinAttempt) -> Outcome {
    let (tenant, mailbox, is_external) = (attempt.tenant, attempt.mailbox.as_str(), attempt.is_external);
    let name = format!("tries of the PIN of mailbox {mailbox}");
    if is_locked(common, tenant, mailbox, is_external) {
        return Err(Refusal::LimitReached { name, limit: TRIES_MAX });
    }
    let before = failures(common, tenant, mailbox, is_external);
    let now = if attempt.is_correct { PinFailures::default() } else { before.incremented(step.now) };
    if now != before {
        set_failures(common, attempt, now);
    }
    if is_locked(common, tenant, mailbox, is_external) {
        step.event(Some(tenant), EventKind::LimitHit(name));
    }
    Ok(Reply::Done)
}
