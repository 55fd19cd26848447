//! Lets a cut-off node's charged calls of the log go on when their reservations end.
//!
//! The node grants the extension that the log cannot, and spends that much less of its allowances on other calls. The
//! log reserves the same seconds when the quorum returns. If the call has moved meanwhile, the grant is void: the
//! successor has billed that time, or has ended the call.

use std::collections::BTreeMap;

use crate::billing::money::Money;
use crate::calls::{Call, CallChange};
use crate::command::Command;
use crate::ids::{CallEpoch, CallId, TenantId};
use crate::tables::State;

/// The paid seconds by attempt number.
pub(super) type PaidTimes = BTreeMap<u32, u32>;

#[derive(Debug, Clone, Default)]
pub(super) struct Overtime {
    granted: BTreeMap<(CallId, CallEpoch), PaidTimes>,
}

impl Overtime {
    /// Grants the time if the budgets of the `copy` cover it. Returns the amounts by which they must fall.
    pub(super) fn grant(
        &mut self,
        copy: &State,
        logged: &Call,
        paid_s: &PaidTimes,
    ) -> Option<Vec<(TenantId, Money)>> {
        let key = (logged.id, logged.epoch);
        let former = extended(logged, self.granted.get(&key).unwrap_or(&PaidTimes::new()));
        let mut longer = extended(&former, paid_s);
        copy.billing.check_credit(&copy.common, &copy.commerce, &former, &mut longer).ok()?;
        self.granted.entry(key).or_default().extend(paid_s);
        Some(increase(&former, &longer))
    }

    /// The amounts that the payers owe for the time that the log has not reserved.
    pub(super) fn costs<'a>(&'a self, log: &'a State) -> impl Iterator<Item = (TenantId, Money)> + 'a {
        let open = self.granted.iter().filter_map(|(key, paid_s)| unreserved(log, *key, paid_s));
        open.flat_map(|(logged, longer)| increase(logged, &longer))
    }

    /// The commands that reserve the granted time, until `log` has it. Without them, a successor would find the call's
    /// paid time over, and end it.
    pub(super) fn missing_reservations(&mut self, log: &State) -> Vec<Command> {
        self.granted.retain(|key, paid_s| unreserved(log, *key, paid_s).is_some());
        let reserve = |(&(call, epoch), paid_s): (&(CallId, CallEpoch), &PaidTimes)| {
            let change = CallChange { paid_s: paid_s.clone(), ..CallChange::default() };
            Command::Checkpoint { call, epoch, change }
        };
        self.granted.iter().map(reserve).collect()
    }
}

fn extended(call: &Call, paid_s: &PaidTimes) -> Call {
    let mut call = call.clone();
    call.extend_paid_time(paid_s);
    call
}

/// The log's call without and with the granted time, if it has the same owner and lacks some of that time.
fn unreserved<'a>(
    log: &'a State,
    (id, epoch): (CallId, CallEpoch),
    paid_s: &PaidTimes,
) -> Option<(&'a Call, Call)> {
    let logged = log.calls.active().get(&id).filter(|call| call.epoch == epoch)?;
    Some((logged, extended(logged, paid_s))).filter(|(logged, longer)| logged.attempts != longer.attempts)
}

/// The additional credit that the tenant and each reseller need for the longer call.
fn increase(former: &Call, longer: &Call) -> Vec<(TenantId, Money)> {
    let reserved = |call: &Call| -> Vec<(TenantId, Money)> {
        let own = call.reservations().map(|(_, exposure)| (call.tenant, exposure.reserved));
        own.chain(call.reseller_reservations()).collect()
    };
    let both = reserved(longer).into_iter().zip(reserved(former));
    both.map(|((payer, more), (_, less))| (payer, more.minus(less))).collect()
}
