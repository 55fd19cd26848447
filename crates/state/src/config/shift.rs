//! Moves the deadlines in resources with a step of cluster time that an operator has made.

use tandem_encoding::Record;

use super::{Common, Resource, Rows};
use crate::tenants::PinFailures;

impl Common {
    /// `self.time` is the time after the step.
    pub(crate) fn shift_resources(&mut self, by_ms: i64) {
        let (now, config) = (self.time, &mut self.config);
        config.watches.shift_times(by_ms);
        config.appointments.shift_times(by_ms);
        if by_ms >= 0 {
            return;
        }
        // A lockout or a session that began in the time that is set back must not last until that time comes again.
        let is_ahead = |failures: &[PinFailures]| failures.iter().any(|one| one.since > now);
        shift_if(&mut config.tokens, by_ms, |token| token.created > now);
        shift_if(&mut config.extensions, by_ms, |one| {
            is_ahead(&[one.pin_failures, one.remote_pin_failures, one.external_pin_failures])
        });
        shift_if(&mut config.mailboxes, by_ms, |one| {
            is_ahead(&[one.internal_pin_failures, one.external_pin_failures])
        });
        shift_if(&mut config.rooms, by_ms, |one| {
            is_ahead(&[one.internal_pin_failures, one.external_pin_failures])
        });
    }
}

fn shift_if<T: Resource>(rows: &mut Rows<T>, by_ms: i64, is_shifted: impl Fn(&T) -> bool) {
    for (key, mut row) in rows.clone().into_iter().filter(|(_, row)| is_shifted(row)) {
        row.shift_times(by_ms);
        rows.insert(key, row);
    }
}
