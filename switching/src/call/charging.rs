//! Money for calls to outside. Nobody is rung there before the log has set the first stretch of talk aside; before that is over more is
//! asked for, and where there is none, the call ends with what is paid.

use std::collections::BTreeMap;

use tandem_state::{Attempt, CallChange, Cause, Charge, ClusterTime, LegId, Refusal, Reply, STRETCH_S};

use super::leg::{Leg, Stage};
use super::{Call, Creation, Output, Proposal};
use crate::machine::Now;
use crate::refusal;
use crate::routing::Target;

/// So long before its end the next stretch is asked for.
const LEAD_MS: u64 = 10_000;
/// Where there was no money then, it is asked for once more: other calls may have given some back.
const LAST_LEAD_MS: u64 = 2_000;

/// What a call owes, and until when it is paid.
#[derive(Debug, Clone, Default)]
pub(super) struct Credit {
    /// Attempts for which nothing is set aside yet.
    owed: Vec<u32>,
    /// Those of them that the log is asked about.
    asked: Vec<u32>,
    /// INVITEs that wait for that.
    unsent: Vec<(LegId, Output)>,
    paid: Option<Paid>,
    /// Why no more is set aside; `None`: the log has not said.
    used_up: Option<Cause>,
}

/// Somebody talks who pays.
#[derive(Debug, Clone, Copy)]
struct Paid {
    /// On the steady clock.
    until_ms: u64,
    /// So many seconds more are asked for next; none where there is no money.
    stretch_s: u32,
    /// So long before `until_ms`.
    lead_ms: u64,
    is_asked: bool,
}

impl Paid {
    /// The stretch was refused: half of it is asked for, and after the least one all of it once more, at the last moment.
    fn ask_for_less(&mut self) {
        self.stretch_s /= 2;
        if self.stretch_s == 0 && self.lead_ms == LEAD_MS {
            (self.stretch_s, self.lead_ms) = (STRETCH_S, LAST_LEAD_MS);
        }
    }
}

impl Call {
    /// Nobody is rung for this attempt until it is paid, and has a channel where those are counted.
    pub(super) fn owe(&mut self, attempt: &Attempt) {
        let is_counted = |leg: &Leg| leg.is_counted && leg.party.number == attempt.to.number;
        if attempt.charge.is_some() || self.callees.iter().any(is_counted) {
            self.credit.owed.push(attempt.number);
        }
    }

    /// Another carrier is asked, whose channels are counted.
    pub(super) fn owe_anew(&mut self, attempt: u32) {
        if !self.credit.owed.contains(&attempt) {
            self.credit.owed.push(attempt);
        }
    }

    /// The command that makes the call known sets the money aside too.
    pub(super) fn pay_by_creation(&mut self) {
        let own = self.attempt.clone();
        self.owe(&own);
        self.credit.asked.clone_from(&self.credit.owed);
    }

    fn is_owed(&self, leg: &Leg) -> bool {
        let is_his = |attempt: &Attempt| attempt.to.number == leg.party.number;
        let is_caller_unpaid = self.inbound.is_some() && self.create == Creation::Pending;
        is_caller_unpaid
            || self.attempts().any(|attempt| is_his(attempt) && self.credit.owed.contains(&attempt.number))
    }

    /// What the log may hear of: money is asked for by itself, for what is refused is not written.
    pub(super) fn known_attempts(&self) -> impl Iterator<Item = &Attempt> {
        self.attempts().filter(|attempt| attempt.end.is_some() || !self.credit.owed.contains(&attempt.number))
    }

    /// Sends the INVITE that opens this leg, as soon as it is paid.
    pub(super) fn open_when_paid(&mut self, id: LegId, request: Output) {
        if !self.callees.iter().any(|leg| leg.id == id && self.is_owed(leg)) {
            return self.put(request);
        }
        self.leg(id).into_iter().for_each(|leg| leg.silent_until_ms = u64::MAX);
        self.credit.unsent.push((id, request));
    }

    /// True if its INVITE never left: there is nobody to tell.
    pub(super) fn forget_unsent(&mut self, id: LegId) -> bool {
        let before = self.credit.unsent.len();
        self.credit.unsent.retain(|(of, _)| *of != id);
        self.credit.unsent.len() != before
    }

    /// Asks for the money of those that are to be rung.
    pub(super) fn pay(&mut self) {
        if self.create != Creation::Created || !self.credit.asked.is_empty() || self.credit.owed.is_empty() {
            return;
        }
        self.credit.asked.clone_from(&self.credit.owed);
        // What was set aside for those that are over is free again.
        let counts =
            |attempt: &&Attempt| attempt.end.is_some() || self.credit.asked.contains(&attempt.number);
        let attempts = self.attempts().filter(counts).cloned().collect();
        self.propose_checkpoint(Proposal::Pay, CallChange { attempts, ..CallChange::default() });
    }

    /// Others were faster, and the rest may still pay a shorter talk. False when no less can be asked for.
    pub(super) fn asks_for_less(&mut self, outcome: Option<&Result<Reply, Refusal>>) -> bool {
        if !lacks_money(outcome) {
            return false;
        }
        let all = self.tries.iter_mut().chain([&mut self.attempt]);
        let asked = all.filter(|attempt| self.credit.asked.contains(&attempt.number));
        let mut is_less = false;
        for charge in asked.filter_map(|attempt| attempt.charge.as_mut()) {
            let less = (charge.paid_s / 2).max(charge.tariff.increments.first_s);
            is_less |= less < charge.paid_s;
            charge.paid_s = less.min(charge.paid_s);
        }
        is_less
    }

    /// Carriers without a free channel are not rung: others may take their calls. False when none can.
    pub(super) fn turns_from_full(&mut self, now: Now, outcome: Option<&Result<Reply, Refusal>>) -> bool {
        let Some(Err(Refusal::TrunkFull(full))) = outcome else { return false };
        let unsent = std::mem::take(&mut self.credit.unsent);
        let (at_full, others): (Vec<_>, Vec<_>) = unsent
            .into_iter()
            .partition(|(id, _)| self.callees.iter().any(|leg| leg.id == *id && leg.is_by(full)));
        self.credit.unsent = others;
        if at_full.is_empty() && self.create == Creation::Pending {
            // It is the trunk that has brought the call.
            return false;
        }
        let mut in_vain = Vec::new();
        for (id, request) in at_full {
            let is_free = |next: &Target| next.line.as_ref().is_none_or(|line| line.trunk != *full);
            self.leg(id).into_iter().for_each(|leg| leg.next.retain(is_free));
            if !self.ring_by_next_flow(now, id) {
                in_vain.push((id, request));
            }
        }
        if self.credit.unsent.is_empty() {
            self.credit.unsent = in_vain;
            return false;
        }
        for (id, _) in in_vain {
            self.target_failed(now, id, Cause::LimitReached);
        }
        true
    }

    /// Whether the money is set aside. What was not is rung by nobody.
    pub(super) fn pay_decided(&mut self, now: Now, outcome: Option<Result<Reply, Refusal>>) {
        if self.asks_for_less(outcome.as_ref()) || self.turns_from_full(now, outcome.as_ref()) {
            self.credit.asked.clear();
            return self.pay();
        }
        let mut asked = std::mem::take(&mut self.credit.asked);
        if lacks_money(outcome.as_ref()) {
            // It may be enough for all but the last one.
            asked = asked.pop().into_iter().collect();
        }
        self.credit.owed.retain(|number| !asked.contains(number));
        let unsent = std::mem::take(&mut self.credit.unsent);
        let refused = match outcome {
            Some(Ok(_)) => None,
            Some(Err(refused)) => Some(refusal::cause_of_refusal(&refused)),
            None => Some(Cause::Internal),
        };
        for (id, request) in unsent {
            let is_still_owed = self.callees.iter().any(|leg| leg.id == id && self.is_owed(leg));
            match refused {
                _ if is_still_owed => self.credit.unsent.push((id, request)),
                Some(cause) => self.target_failed(now, id, cause),
                None => {
                    self.leg(id).into_iter().for_each(|leg| leg.is_rung(now));
                    self.put(request);
                }
            }
        }
        self.pay();
    }

    /// Those who talk and pay, each with his answer.
    fn paying(&self) -> impl Iterator<Item = (u32, ClusterTime, &Charge)> {
        let open = self.attempts().filter(|attempt| attempt.end.is_none());
        open.filter_map(|attempt| Some((attempt.number, attempt.answer?, attempt.charge.as_ref()?)))
    }

    /// Looks until when the call is paid.
    pub(super) fn watch_credit(&mut self, now: Now) {
        let ends = self.paying().map(|(_, answer, charge)| answer.plus_ms(u64::from(charge.paid_s) * 1_000));
        let Some(end) = ends.min() else { return self.credit.paid = None };
        let until_ms = now.steady_ms.saturating_add(end.since_ms(now.cluster));
        let fresh = Paid { until_ms, stretch_s: STRETCH_S, lead_ms: LEAD_MS, is_asked: false };
        self.credit.paid.get_or_insert(fresh).until_ms = until_ms;
    }

    pub(super) fn credit_at(&self) -> Option<u64> {
        let Paid { until_ms, stretch_s, lead_ms, is_asked } = self.credit.paid?;
        let lead_ms = if is_asked || stretch_s == 0 { 0 } else { lead_ms };
        Some(until_ms.saturating_sub(lead_ms))
    }

    /// Asks for more, or ends the call where the money does.
    pub(super) fn credit_due(&mut self, now: Now) {
        let Some(paid) = self.credit.paid else { return };
        if now.steady_ms >= paid.until_ms {
            // A node that was frozen finds this late.
            self.outage_ms = self.outage_ms.max(now.steady_ms - paid.until_ms);
            return self.finish(now, self.credit.used_up.unwrap_or(Cause::NodeLost));
        }
        if self.credit_at().is_none_or(|at| at > now.steady_ms) || paid.is_asked {
            return;
        }
        let paid_s: BTreeMap<u32, u32> =
            self.paying().map(|(number, _, charge)| (number, charge.paid_s + paid.stretch_s)).collect();
        self.credit.paid = Some(Paid { is_asked: true, ..paid });
        self.propose_checkpoint(Proposal::Stretch, CallChange { paid_s, ..CallChange::default() });
    }

    /// A stretch that can't be paid is asked for by halves.
    pub(super) fn stretched(&mut self, outcome: Option<Result<Reply, Refusal>>) {
        let Some(paid) = &mut self.credit.paid else { return };
        let stretch_s = paid.stretch_s;
        paid.is_asked = false;
        match outcome {
            Some(Ok(_)) => {
                paid.lead_ms = LEAD_MS;
                let open =
                    self.attempts_mut().filter(|attempt| attempt.end.is_none() && attempt.answer.is_some());
                for charge in open.filter_map(|attempt| attempt.charge.as_mut()) {
                    charge.paid_s += stretch_s;
                }
            }
            Some(Err(Refusal::SpendLimit(_))) => {
                self.credit.used_up = Some(Cause::SpendLimit);
                paid.ask_for_less();
            }
            Some(Err(Refusal::ExtensionBlocked(_))) => {
                self.credit.used_up = Some(Cause::ExtensionBlocked);
                paid.stretch_s = 0;
            }
            Some(Err(_)) => {
                self.credit.used_up = Some(Cause::NoCredit);
                paid.ask_for_less();
            }
            None => {}
        }
    }
}

fn lacks_money(outcome: Option<&Result<Reply, Refusal>>) -> bool {
    matches!(outcome, Some(Err(Refusal::NoCredit | Refusal::SpendLimit(_))))
}

impl Leg {
    fn is_rung(&mut self, now: Now) {
        if let Stage::Inviting { .. } = self.stage {
            self.silent_until_ms = now.steady_ms.saturating_add(super::signalling::dial::SILENT_MS);
            self.asked_ms = now.steady_ms;
        }
    }
}
