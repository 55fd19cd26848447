//! Ends calls and writes their CDRs: one per attempt, from the replicated call record alone.

use std::collections::BTreeMap;

use super::lifecycle::clamp_time;
use super::steps::close_call;
use crate::apply::{ApplyStep, Publication};
use crate::billing::{Billing, CarrierCost, InboundUsage, nearest_second};
use crate::bounds::truncate_party;
use crate::calls::{
    Attempt, AttemptEnd, Call, CallDirection, CallSummary, Calls, Cause, Cdr, LegDirection, Party,
    RefusedCall, Timeline, legacy,
};
use crate::config::{CodeTable, Common, Number};
use crate::event::{CallInfo, EventKind};
use crate::ids::*;
use crate::nodes::Nodes;
use crate::outcome::{Outcome, Refusal, Reply};
use crate::phones::endpoint::{Endpoint, PartyMedia};
use crate::tables::State;
use crate::trunks::CarrierResponse;

impl Calls {
    /// The trunk on which the call arrived.
    fn inbound_trunk(&self, call: &Call) -> String {
        let mut legs = call.legs.iter().filter_map(|leg| self.legs.get(leg));
        legs.find(|leg| leg.direction == LegDirection::In).map_or_else(String::new, |leg| leg.trunk.clone())
    }

    /// The SIP Call-ID with which a trunk brought the call.
    fn inbound_call_id(&self, id: CallId) -> Option<String> {
        let mut legs = self.active.get(&id)?.legs.iter().filter_map(|leg| self.legs.get(leg));
        legs.find(|leg| leg.inbound_trunk().is_some()).map(|leg| leg.dialog.call_id.clone())
    }

    fn invited(&self, id: CallId) -> Vec<(String, CarrierResponse)> {
        let legs =
            self.active.get(&id).into_iter().flat_map(|call| &call.legs).filter_map(|leg| self.legs.get(leg));
        let to_carriers = legs.filter(|leg| leg.direction == LegDirection::Out && !leg.trunk.is_empty());
        let invited = to_carriers.map(|leg| {
            let (trunk, sip_call_id) = (leg.trunk.clone(), leg.dialog.call_id.clone());
            (leg.party.number.clone(), CarrierResponse { trunk, sip_call_id, ..CarrierResponse::default() })
        });
        invited.collect()
    }

    pub(crate) fn refuse_call(
        &self,
        common: &Common,
        billing: &mut Billing,
        nodes: &Nodes,
        step: &mut ApplyStep<'_>,
        epoch: NodeEpoch,
        refused: &RefusedCall,
    ) -> Outcome {
        nodes.acting_node(step, epoch)?;
        let tenant = common.calling_tenant(refused.tenant);
        let tenant = tenant.ok_or_else(|| Refusal::NoTenant(refused.tenant.to_string()))?;
        if self.active.contains_key(&refused.id) {
            return Err(Refusal::Exists(format!("call {}", refused.id)));
        }
        let cdr = refused_cdr(refused, step.origin.node, step.now, tenant.currency.clone());
        if refused.cause == Cause::ClassNotAllowed {
            billing.count_barred_call(common, step, refused.tenant, &refused.from.number);
        }
        let facts = CallInfo {
            id: cdr.call,
            interaction: cdr.interaction,
            node: cdr.node,
            from: cdr.from.clone(),
            to: cdr.to.clone(),
            connected: None,
        };
        let limit_hit =
            refused.cause == Cause::LimitReached && !self.is_at_calls_limit(common, refused.tenant);
        step.effects.push(Publication::Cdr(Box::new(cdr)));
        let ended = if refused.answer.is_some() { EventKind::CallEnded } else { EventKind::CallRefused };
        step.event(Some(refused.tenant), ended(facts, refused.cause));
        if limit_hit {
            step.event(Some(refused.tenant), EventKind::LimitHit("calls_per_second".to_owned()));
        }
        Ok(Reply::Ended(1))
    }

    /// Tells the two limits apart. `CreateCall` has already emitted the event for the concurrent call limit. Otherwise
    /// the call hit the call rate limit, which the receiving node enforces locally.
    fn is_at_calls_limit(&self, common: &Common, tenant: TenantId) -> bool {
        let used = self.slots_of(common, tenant);
        let limits = common.tenant(tenant).map(|tenant| tenant.limits).unwrap_or_default();
        limits.calls.is_some_and(|limit| used >= limit) || limits.calls_per_second.is_none()
    }
}

/// Removes a call from the tables and writes its CDRs. Open attempts end at `at`, with `cause` if it is given.
/// Returns the number of CDRs.
pub(crate) fn finish_call_at(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    id: CallId,
    cause: Option<Cause>,
    at: ClusterTime,
) -> u32 {
    let parties = state.calls.event_parties(&state.common, id);
    let count = close_call(state, step, id, cause, at, &[]);
    step.name_last_parties(parties);
    count
}

/// The facts that a call's CDRs need from the records that its end removes first.
#[derive(Default)]
pub(super) struct CdrFacts {
    inbound_trunk: String,
    inbound_call_id: Option<String>,
    /// Each number that a carrier is being called for, with that INVITE's trunk and Call-ID.
    invited: Vec<(String, CarrierResponse)>,
    pub(super) endpoints: Vec<Endpoint>,
    pub(super) stream_attempts: BTreeMap<u32, Attempt>,
    /// The call is that of a supervisor who has taken over an inbound call.
    pub(super) took_inbound_call: bool,
}

impl CdrFacts {
    pub(super) fn of(state: &State, id: CallId) -> CdrFacts {
        let inbound_trunk =
            state.calls.active.get(&id).map_or_else(String::new, |call| state.calls.inbound_trunk(call));
        let invited = if legacy::predates_provenance(state) { Vec::new() } else { state.calls.invited(id) };
        CdrFacts {
            inbound_trunk,
            inbound_call_id: state.calls.inbound_call_id(id),
            invited,
            ..CdrFacts::default()
        }
    }
}

/// Ends the call's attempts, and settles and publishes a CDR for each. Returns the cause of the last one.
pub(super) fn write_cdrs(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    call: &mut Call,
    facts: CdrFacts,
    (cause, at): (Option<Cause>, ClusterTime),
    media: &[PartyMedia],
) -> Cause {
    let CdrFacts {
        inbound_trunk,
        mut inbound_call_id,
        invited,
        mut endpoints,
        mut stream_attempts,
        took_inbound_call,
    } = facts;
    // An inbound call that was forwarded to the PSTN gets a CDR of its own, besides the outbound ones.
    let is_forwarded = !legacy::omits_inbound_cdr(state)
        && call.direction == CallDirection::Inbound
        && call.attempts.values().all(|attempt| attempt.by.is_some());
    if let Some((last, attempt)) = call.attempts.last_key_value().filter(|_| is_forwarded) {
        let (number, end) = (last.saturating_add(1), attempt.end.clone());
        let (to, answer) = (call.to.clone(), call.answer);
        let own =
            Attempt { number, to, start: call.start, answer, end, trunk: inbound_trunk, ..empty_attempt() };
        call.attempts.insert(number, own);
    }
    if call.attempts.is_empty() {
        // The call ended before any target was tried. Every call has at least one CDR.
        let (to, start) = (call.to.clone(), call.start);
        call.attempts.insert(1, Attempt { to, start, ..empty_attempt() });
    }
    call.attempts.append(&mut stream_attempts);
    end_attempts(&mut call.attempts, at, cause);
    let currency = state.tenant(call.tenant).map_or_else(String::new, |t| t.currency.clone());
    let mut last = Cause::Internal;
    let with_endpoints = call.attempt_with_endpoints();
    let mut inbound_cost = cost_of_inbound_call(call, step.now);
    for attempt in call.attempts.values() {
        if !call.is_trunk_test() {
            state.trunks.record_attempt_end(&state.common, step, attempt);
        }
        let mut cdr = cdr_of(call, attempt, &currency, step.now);
        state.name_originator(call, &mut cdr);
        if took_inbound_call && attempt.by.is_none() && attempt.to != call.to && !attempt.is_stream() {
            show_as_inbound(&state.common, &mut cdr);
        }
        if let Some((_, cost)) = inbound_cost.take_if(|(number, _)| *number == attempt.number) {
            let inbound_call_id = inbound_call_id.take().unwrap_or_default();
            cdr.carrier_cost = Some(CarrierCost { inbound_call_id, ..cost });
        }
        cdr.carrier_cost = cdr.carrier_cost.take().map(|cost| cost.in_version(state.apply_version));
        if with_endpoints == Some(attempt.number) {
            cdr.set_endpoints(std::mem::take(&mut endpoints), media);
        }
        if call.attempts.keys().next() == Some(&attempt.number) {
            cdr.summary = CallSummary::of(&state.common, call, &cdr);
        }
        let is_its =
            |(number, one): &&(String, CarrierResponse)| *number == cdr.to.number && one.trunk == cdr.trunk;
        if let Some((_, unanswered)) = invited.iter().find(is_its) {
            note_call_id(&mut cdr, unanswered);
        }
        if legacy::omits_tried_carriers(state) {
            cdr.carriers.clear();
        }
        if !attempt.is_stream() {
            last = cdr.cause;
        }
        state.billing.settle(&state.common, step, &mut cdr, call.initiator(call.payer(attempt)));
        step.effects.push(Publication::Cdr(Box::new(cdr)));
    }
    last
}

/// The owner reports a Call-ID only with the carrier's response, and a caller may hang up before that.
fn note_call_id(cdr: &mut Cdr, invited: &CarrierResponse) {
    match cdr.carriers.last_mut().filter(|last| last.trunk == invited.trunk) {
        Some(last) if last.sip_call_id.is_empty() => last.sip_call_id.clone_from(&invited.sip_call_id),
        Some(_) => {}
        None => cdr.carriers.push(invited.clone()),
    }
}

/// The carrier's cost of an inbound call, and the attempt whose CDR has it.
fn cost_of_inbound_call(call: &Call, now: ClusterTime) -> Option<(u32, CarrierCost)> {
    let rate = call.inbound_rate.as_deref()?;
    let cdrs: Vec<Cdr> = call.attempts.values().map(|attempt| cdr_of(call, attempt, "", now)).collect();
    let usage = InboundUsage::of(&cdrs)?;
    Some((usage.attempt, usage.cost(rate)?))
}

/// A supervisor takes a call over by calling its caller. The CDR reads like that of a transfer to the supervisor.
fn show_as_inbound(common: &Common, cdr: &mut Cdr) {
    let number = &cdr.to.number;
    let is_own =
        common.extension(cdr.tenant, number).is_some() || common.find::<Number>(cdr.tenant, number).is_some();
    let is_code = number.starts_with('*') || CodeTable::of(common, cdr.tenant).find(number).is_some();
    if !is_own && !is_code {
        cdr.direction = CallDirection::Inbound;
        std::mem::swap(&mut cdr.from, &mut cdr.to);
    }
}

/// An attempt with empty fields.
fn empty_attempt() -> Attempt {
    Attempt {
        number: 1,
        to: Party::default(),
        start: ClusterTime(0),
        answer: None,
        end: None,
        quality: None,
        trunk: String::new(),
        by: None,
        charge: None,
        carriers: Vec::new(),
    }
}

fn end_attempts(attempts: &mut BTreeMap<u32, Attempt>, at: ClusterTime, cause: Option<Cause>) {
    let answered = attempts.values().any(|attempt| attempt.answer.is_some());
    for attempt in attempts.values_mut() {
        let fitting = match (attempt.answer, answered) {
            (Some(_), _) => Cause::NormalClearing,
            (None, true) => Cause::AnsweredElsewhere,
            (None, false) => Cause::Cancelled,
        };
        attempt.end.get_or_insert(AttemptEnd { at, cause: cause.unwrap_or(fitting) });
    }
}

fn cdr_of(call: &Call, attempt: &Attempt, currency: &str, now: ClusterTime) -> Cdr {
    let (at, cause) = attempt.end.as_ref().map_or((now, Cause::Internal), |end| (end.at, end.cause));
    let end = clamp_time(attempt.answer.unwrap_or(attempt.start), at, now);
    let (direction, from) = match &attempt.by {
        Some(by) => (CallDirection::Outbound, by),
        None => (call.direction, &call.from),
    };
    let billed_s = attempt.billed_s(end);
    let is_pstn = direction != CallDirection::Inbound && attempt.to.number.starts_with('+');
    Cdr {
        id: format!("{}-{}", call.id, attempt.number),
        interaction: call.own_interaction.unwrap_or(call.interaction),
        call: call.id,
        attempt: attempt.number,
        tenant: call.tenant,
        direction,
        from: from.clone(),
        to: attempt.to.clone(),
        start: attempt.start,
        answer: attempt.answer,
        end,
        duration_s: nearest_second(end.since_ms(attempt.start)).max(billed_s),
        billed_s,
        cost: attempt.cost(end),
        currency: currency.to_owned(),
        cause,
        faults: Vec::new(),
        trunk: attempt.trunk.clone(),
        node: call.owner,
        epoch: call.epoch,
        quality: attempt.quality,
        charge: attempt.charge.clone(),
        carriers: attempt.carriers.iter().map(|one| CarrierResponse { rate: None, ..one.clone() }).collect(),
        carrier_cost: attempt.carrier_cost(billed_s),
        endpoints: Vec::new(),
        summary: None,
        account_code: if is_pstn { call.timeline.account_code().to_owned() } else { String::new() },
        verification: call.verification.filter(|_| direction == CallDirection::Inbound),
        provenance: call.provenance.clone().filter(|_| {
            !attempt.is_stream()
                && (call.direction != CallDirection::Internal || direction == CallDirection::Outbound)
        }),
    }
}

/// The CDR of a call that `node` has reported at `now`, and that was never in the replicated state.
pub fn refused_cdr(refused: &RefusedCall, node: NodeId, now: ClusterTime, currency: String) -> Cdr {
    let start = refused.start.min(now);
    let end = refused.end.map_or(start, |end| end.clamp(start, now));
    let answer = refused.answer.map(|answer| answer.clamp(start, end));
    let billed_s = answer.map_or(0, |answer| nearest_second(end.since_ms(answer)).max(1));
    let summary = (!refused.dialled.is_empty() && refused.dialled != refused.to.number).then(|| {
        let timeline = Timeline::of_dialled(&refused.dialled);
        Box::new(CallSummary { start, direction: refused.direction, from: None, timeline })
    });
    Cdr {
        id: format!("{}-1", refused.id),
        interaction: InteractionId(refused.id.0),
        call: refused.id,
        attempt: 1,
        tenant: refused.tenant,
        direction: refused.direction,
        from: truncate_party(&refused.from),
        to: truncate_party(&refused.to),
        start,
        answer,
        end,
        duration_s: nearest_second(end.since_ms(start)).max(billed_s),
        billed_s,
        cost: None,
        currency,
        cause: refused.cause,
        faults: super::media_fault::bounded(&refused.faults),
        trunk: refused.trunk.clone(),
        node,
        epoch: CallEpoch(1),
        quality: refused.measured.as_ref().and_then(|measured| measured.quality),
        charge: None,
        carriers: CarrierResponse::bounded(
            refused.measured.as_ref().map_or(&[], |measured| &measured.carriers),
        ),
        carrier_cost: None,
        endpoints: Vec::new(),
        summary,
        account_code: String::new(),
        verification: refused.verification,
        provenance: refused.provenance.as_ref().map(|reported| reported.bounded()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::calls::CallChange;
    use crate::command::Command;
    use crate::fixture::*;

    fn attempt(number: u32, start: u64, answer: Option<u64>, end: Option<(u64, Cause)>) -> Attempt {
        Attempt {
            number,
            to: party("102"),
            start: ClusterTime(start),
            answer: answer.map(ClusterTime),
            end: end.map(|(at, cause)| AttemptEnd { at: ClusterTime(at), cause }),
            quality: None,
            trunk: String::new(),
            by: None,
            charge: None,
            carriers: Vec::new(),
        }
    }

    /// The CDRs of a call that starts at 10,000 and ends at `stamp` with these attempts.
    fn ended(stamp: u64, attempts: Vec<Attempt>) -> Vec<Cdr> {
        let mut state = started();
        run_at(&mut state, 10_000, propose(1, 90, create_call_with(1, CallChange::default())));
        let change = CallChange { attempts, ..CallChange::default() };
        let applied = run_at(&mut state, stamp, propose(1, 91, end_call(1, change)));
        let written = cdrs(&applied);
        assert_eq!(applied.outcomes, [Ok(Reply::Ended(u32::try_from(written.len()).unwrap()))]);
        assert_eq!(applied.events.last().unwrap().kind.name(), "call.ended");
        written
    }

    fn summary(cdrs: &[Cdr]) -> Vec<(u32, u32, u32, Cause)> {
        cdrs.iter().map(|c| (c.attempt, c.duration_s, c.billed_s, c.cause)).collect()
    }

    #[test]
    fn an_answered_attempt_is_billed_from_its_answer_to_the_nearest_second() {
        let one = |end| attempt(1, 10_000, Some(13_000), Some((end, Cause::NormalClearing)));
        assert_eq!(summary(&ended(90_000, vec![one(20_499)])), [(1, 10, 7, Cause::NormalClearing)]);
        assert_eq!(summary(&ended(90_000, vec![one(20_500)])), [(1, 11, 8, Cause::NormalClearing)]);
    }

    #[test]
    fn an_answered_attempt_is_billed_at_least_one_second() {
        let short = attempt(1, 10_000, Some(10_100), Some((10_150, Cause::NormalClearing)));
        assert_eq!(summary(&ended(90_000, vec![short])), [(1, 1, 1, Cause::NormalClearing)]);
    }

    #[test]
    fn an_attempt_that_was_not_answered_is_billed_nothing() {
        let busy = attempt(1, 10_000, None, Some((14_000, Cause::Busy)));
        let cdrs = ended(90_000, vec![busy]);
        assert_eq!(summary(&cdrs), [(1, 4, 0, Cause::Busy)]);
        assert_eq!((cdrs[0].id.as_str(), cdrs[0].answer), ("00000000000000000000000000000001-1", None));
    }

    #[test]
    fn open_attempts_end_at_the_entry_timestamp_with_a_matching_cause() {
        let open = vec![attempt(1, 10_000, None, None), attempt(2, 10_000, Some(12_000), None)];
        let expected = [(1, 10, 0, Cause::AnsweredElsewhere), (2, 10, 8, Cause::NormalClearing)];
        assert_eq!(summary(&ended(20_000, open)), expected);
        assert_eq!(
            summary(&ended(20_000, vec![attempt(1, 11_000, None, None)])),
            [(1, 9, 0, Cause::Cancelled)]
        );
    }

    #[test]
    fn a_supervisors_takeover_of_an_inbound_call_is_inbound() {
        let mut state = started().at_version(5);
        run(&mut state, propose(1, 90, create_call(1)));
        let monitor = Some(crate::MonitorSession {
            call: CallId(9),
            agent: "102".into(),
            mode: tandem_callflow::MonitorMode::Barge,
            took_over: true,
            queue: String::new(),
            is_inbound: true,
        });
        let call = state.calls.active.get(&CallId(1)).cloned().unwrap();
        state.put_call(Call { monitor, ..call });
        let attempts = vec![Attempt { to: party("+441632960111"), ..attempt(2, 1_000, Some(1_000), None) }];
        let ended =
            run(&mut state, propose(1, 91, end_call(1, CallChange { attempts, ..CallChange::default() })));
        let shown = |cdr: &Cdr| format!("{:?} {} to {}", cdr.direction, cdr.from.number, cdr.to.number);
        let shown: Vec<String> = cdrs(&ended).iter().map(shown).collect();
        assert_eq!(shown, ["Internal 101 to 102", "Inbound +441632960111 to 101"]);
    }

    #[test]
    fn a_call_without_attempts_has_one_cdr() {
        let cdrs = ended(12_000, vec![]);
        assert_eq!(summary(&cdrs), [(1, 2, 0, Cause::Cancelled)]);
        assert_eq!(cdrs[0].to, party("102"));
    }

    #[test]
    fn the_owners_times_are_clamped_between_call_start_and_entry_timestamp() {
        let wild = attempt(1, 5, Some(99_999_999), Some((7, Cause::NormalClearing)));
        let cdrs = ended(20_000, vec![wild]);
        let times = (cdrs[0].start, cdrs[0].answer, cdrs[0].end);
        assert_eq!(times, (ClusterTime(10_000), Some(ClusterTime(20_000)), ClusterTime(20_000)));
    }

    #[test]
    fn a_refused_inbound_call_keeps_its_did() {
        let Command::RefuseCall { node_epoch, mut refused } = refuse_call(5, Cause::Busy) else { panic!() };
        refused.dialled = "+442079460100".into();
        let applied =
            run(&mut started().at_version(5), propose(1, 90, Command::RefuseCall { node_epoch, refused }));
        assert_eq!(cdrs(&applied)[0].summary.as_ref().unwrap().timeline.dialled(), "+442079460100");
    }

    #[test]
    fn a_refused_call_has_one_cdr_and_no_call() {
        let mut state = started();
        let applied = run_at(&mut state, 10_000, propose(1, 90, refuse_call(5, Cause::UnknownNumber)));
        assert_eq!(applied.outcomes, [Ok(Reply::Ended(1))]);
        let names: Vec<&str> = applied.events.iter().map(|e| e.kind.name()).collect();
        assert_eq!(names, ["call.refused"]);
        assert_eq!(summary(&cdrs(&applied)), [(1, 0, 0, Cause::UnknownNumber)]);
        assert!(state.calls.active.is_empty());
    }

    #[test]
    fn an_emergency_call_without_a_quorum_has_its_quality_and_pdd_in_the_cdr() {
        let Command::RefuseCall { node_epoch, mut refused } = refuse_call(5, Cause::NormalClearing) else {
            panic!()
        };
        let quality = Some(crate::Quality { mos_x100: 430, ..Default::default() });
        let carriers =
            vec![CarrierResponse { trunk: "first".into(), pdd_ms: Some(700), ..Default::default() }];
        refused.measured = Some(Box::new(crate::calls::Measured { quality, carriers: carriers.clone() }));
        let applied =
            run(&mut started().at_version(7), propose(1, 90, Command::RefuseCall { node_epoch, refused }));
        let [cdr] = &cdrs(&applied)[..] else { panic!() };
        assert_eq!((cdr.quality, &cdr.carriers), (quality, &carriers));
    }

    #[test]
    fn a_refused_call_of_no_tenant_or_with_the_id_of_a_call_is_refused() {
        let mut state = started();
        run(&mut state, propose(1, 90, create_call(1)));
        let exists = Refusal::Exists("call 00000000000000000000000000000001".into());
        assert_eq!(run(&mut state, propose(1, 91, refuse_call(1, Cause::Busy))).outcomes, [Err(exists)]);
        let Command::RefuseCall { node_epoch, mut refused } = refuse_call(2, Cause::Busy) else { panic!() };
        refused.tenant = TenantId(7);
        let lost = propose(1, 92, Command::RefuseCall { node_epoch, refused });
        assert_eq!(run(&mut state, lost).outcomes, [Err(Refusal::NoTenant("7".into()))]);
    }
}
