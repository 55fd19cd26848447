//! Moves the deadlines in resources with a step of cluster time that an operator has made.

use std::sync::Arc;

use super::{Common, Kind, ResourceTable, Rows};
use crate::tenants::PinFailures;

impl Common {
    /// `self.time` is the time after the step.
    pub(crate) fn shift_resources(&mut self, by_ms: i64) {
        let (now, config) = (self.time, &mut self.config);
        for kind in Kind::ALL.iter().filter(|kind| kind.info().marked.has_deadlines) {
            let rows = config.table_mut(*kind);
            for (key, row) in &rows.clone() {
                let mut row = row.boxed();
                row.move_deadlines(by_ms);
                rows.insert(key.clone(), row.into());
            }
        }
        self.index.subscriptions = Default::default();
        for row in config.watches.keys() {
            config.watches.get_shared(row).iter().for_each(|one| self.index.subscriptions.add(row.0, one));
        }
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

fn shift_if<T: ResourceTable>(rows: &mut Rows<T>, by_ms: i64, is_shifted: impl Fn(&T) -> bool) {
    for (key, row) in rows.clone().iter().filter(|(_, row)| is_shifted(row)) {
        let mut row = row.clone();
        row.shift_times(by_ms);
        rows.insert(key.clone(), Arc::new(row));
    }
}
