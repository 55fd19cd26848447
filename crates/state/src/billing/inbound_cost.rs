//! The carrier cost of an inbound call. It covers the caller's whole talk time, and one of the call's CDRs has it.

use super::{CarrierCost, CarrierRate, Charge, nearest_second};
use crate::calls::{CallDirection, Cdr};
use crate::ids::ClusterTime;

/// The talk time of an inbound call, through all its menus, transfers and forwards.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct InboundUsage {
    /// The attempt whose CDR has the cost: the one that the tenant pays for, or else the first that was answered.
    pub attempt: u32,
    pub answer: ClusterTime,
    pub seconds: u32,
}

impl InboundUsage {
    /// The usage of the call that has these CDRs. `None` unless it is inbound and was answered.
    pub fn of(cdrs: &[Cdr]) -> Option<InboundUsage> {
        let answered = || cdrs.iter().filter(|cdr| cdr.answer.is_some() && !cdr.is_stream());
        let inbound = || answered().filter(|cdr| cdr.direction == CallDirection::Inbound);
        let is_charged = |cdr: &Cdr| cdr.charge.as_ref().is_some_and(Charge::is_inbound);
        let attempt =
            inbound().min_by_key(|cdr| (!is_charged(cdr), cdr.trunk.is_empty(), cdr.attempt))?.attempt;
        let answer = inbound().filter_map(|cdr| cdr.answer).min()?;
        let end = cdrs.iter().filter(|cdr| !cdr.is_stream()).map(|cdr| cdr.end).max()?;
        Some(InboundUsage { attempt, answer, seconds: nearest_second(end.since_ms(answer)).max(1) })
    }

    pub fn cost(self, rate: &CarrierRate) -> Option<CarrierCost> {
        rate.cost(self.answer, self.seconds)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::billing::money::Money;
    use crate::calls::{Attempt, AttemptEnd, CallChange, Cause};
    use crate::command::Command;
    use crate::fixture::*;
    use crate::tables::NEWEST_APPLY_VERSION;

    #[test]
    fn an_inbound_call_costs_its_whole_talk_time_once() {
        let charge = paid_attempt(&with_account("1"), "+49301234", 0).charge.unwrap();
        let inbound_rate = Some(Box::new(CarrierRate { currency: "USD".into(), charge }));
        let mut state = leased();
        state.common.apply_version = NEWEST_APPLY_VERSION;
        let mut create = create_call(1);
        if let Command::CreateCall { call, .. } = &mut create {
            call.direction = CallDirection::Inbound;
            call.change.inbound_rate = inbound_rate;
        }
        run(&mut state, propose(1, 70, create)).outcomes[0].clone().unwrap();
        let start = state.time;
        let part = |number: u32, answer: Option<u64>, end: u64| Attempt {
            start,
            answer: answer.map(|ms| start.plus_ms(ms)),
            end: Some(AttemptEnd { at: start.plus_ms(end), cause: Cause::NormalClearing }),
            ..attempt(number)
        };
        let attempts = vec![part(1, None, 100), part(2, Some(100), 1_000), part(3, Some(1_000), 2_000)];
        let end = end_call(1, CallChange { attempts, ..CallChange::default() });
        let cdrs = cdrs(&run_at(&mut state, start.0 + 2_000, propose(1, 71, end)));
        let costs: Vec<_> =
            cdrs.iter().map(|cdr| cdr.carrier_cost.as_ref().map(|cost| cost.amount)).collect();
        assert_eq!(costs, [None, Some(Money(100_000)), None]);
        assert_eq!(InboundUsage::of(&cdrs).unwrap().seconds, 2);
        assert_eq!(cdrs[1].carrier_deck(&state.common), Some("retail"), "even without its trunk");
    }
}
