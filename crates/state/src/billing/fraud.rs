//! Toll fraud detection: an extension whose outbound calls suggest stolen credentials raises a warning event, and is
//! then blocked.
//!
//! A blocked extension can still call other extensions and emergency numbers. Calls that another party triggers, such
//! as forwarded calls, count separately against the same thresholds: the excess is refused until the window ends, and
//! no extension is blocked for them (decision 0044).

use std::collections::BTreeSet;

use super::reservation::exposure_change_by_payer;
use crate::apply::{ApplyStep, Publication};
use crate::billing::{Billing, CallerCounters, Exposure, FraudBlock, FraudReason, WHOLE_TENANT};
use crate::bounds::*;
use crate::calls::{Attempt, Call, Calls, Cause, Initiator};
use crate::config::{Common, Number, NumberTarget, Pbx};
use crate::event::EventKind;
use crate::ids::*;
use crate::numbers::class::{NumberClass, country};
use crate::outcome::{Outcome, Refusal, Reply};

/// One fraud counter of a paying number: its value, what a change adds, and its threshold.
#[derive(Clone, Copy)]
struct FraudCounter {
    reason: FraudReason,
    before: i64,
    added: i64,
    limit: i64,
}

/// The usage that a call change adds for one paying number.
struct AddedUsage {
    payer: String,
    calls: u32,
    /// Countries that the tenant has never called before.
    countries: BTreeSet<String>,
    counters: Vec<FraudCounter>,
}

impl FraudCounter {
    fn after(self) -> i64 {
        self.before.saturating_add(self.added)
    }
}

impl Billing {
    /// The fraud block on an extension's outbound calls, if any.
    pub fn fraud_block(&self, tenant: TenantId, number: &str) -> Option<FraudBlock> {
        self.accounts.get(&tenant)?.callers.get(number)?.blocked
    }

    /// Refuses a change if calls that another party triggers would exceed a fraud threshold.
    pub(crate) fn check_forwarded_fraud_limits(
        &self,
        common: &Common,
        former: &Call,
        call: &Call,
    ) -> Result<(), Refusal> {
        let is_third_party = |payer: &str| call.initiator(payer) == Initiator::Other;
        if !call.attempts.values().any(|one| one.charge.is_some() && is_third_party(call.payer(one))) {
            return Ok(());
        }
        for AddedUsage { payer, counters, .. } in
            self.added_usage(common, Some(former), call).iter().filter(|one| is_third_party(&one.payer))
        {
            if let Some(passed) = counters.iter().find(|counter| counter.after() > counter.limit) {
                return Err(Refusal::SpendLimit(format!("guarded ({payer}: {})", passed.reason.as_text())));
            }
        }
        Ok(())
    }

    /// Counts a change towards the fraud thresholds. Must run before the changed call is stored.
    pub(crate) fn count_calls_for_fraud(
        &mut self,
        common: &Common,
        calls_tables: &Calls,
        step: &mut ApplyStep<'_>,
        call: &Call,
    ) {
        for AddedUsage { payer, calls, countries, counters } in
            self.added_usage(common, calls_tables.active().get(&call.id), call)
        {
            let Some(account) = self.accounts.get_mut(&call.tenant) else { return };
            let known = account.caller_mut(&payer, call.initiator(&payer), step.now);
            known.calls = known.calls.saturating_add(calls);
            known.countries = known.countries.saturating_add(count(countries.len()));
            if call.initiator(&payer) == Initiator::Payer {
                counters
                    .into_iter()
                    .for_each(|counter| warn_or_block(step, (call.tenant, &payer), known, counter));
            }
            account.countries.extend(countries.into_iter().map(|country| (country, ())));
        }
    }

    /// Counts an extension's attempt to call a barred number.
    pub(crate) fn count_barred_call(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        caller: &str,
    ) {
        let pays = common.tenant(tenant).is_some_and(|config| config.account.is_some());
        let is_watched = pays && common.extension(tenant, caller).is_some();
        let Some(account) = self.accounts.get_mut(&tenant).filter(|_| is_watched) else { return };
        let known = account.caller_mut(caller, Initiator::Payer, step.now);
        let (before, limit) = (known.barred.into(), BARRED_PER_MINUTE.into());
        known.barred = known.barred.saturating_add(1);
        warn_or_block(
            step,
            (tenant, caller),
            known,
            FraudCounter { reason: FraudReason::BarredNumbers, before, added: 1, limit },
        );
    }

    /// Counts barred attempts that come from a transfer or a scheduled call. The classes that are allowed by default do
    /// not count: a call flow may dial them for a phone that is barred from the PSTN.
    pub(crate) fn count_barred_attempts(
        &mut self,
        common: &Common,
        calls: &Calls,
        step: &mut ApplyStep<'_>,
        call: &Call,
    ) {
        let is_barred =
            |one: &&Attempt| one.end.as_ref().is_some_and(|end| end.cause == Cause::ClassNotAllowed);
        for attempt in call.attempts.values().filter(is_barred) {
            let is_known = calls
                .active()
                .get(&call.id)
                .is_some_and(|former| former.attempts.contains_key(&attempt.number));
            let account = common.tenant(call.tenant).and_then(|config| config.account.as_deref());
            let class = NumberClass::for_account(account, &attempt.to.number, None, "");
            let is_usual = NumberClass::ALLOWED_BY_DEFAULT.contains(&class);
            let payer = call.payer(attempt);
            if !is_known && !is_usual && call.initiator(payer) == Initiator::Payer {
                self.count_barred_call(common, step, call.tenant, payer);
            }
        }
    }

    fn added_usage(&self, common: &Common, former: Option<&Call>, call: &Call) -> Vec<AddedUsage> {
        let guard = common.tenant(call.tenant).and_then(|config| Some(config.account.as_ref()?.guard));
        let Some((guard, account)) = guard.zip(self.accounts.get(&call.tenant)) else {
            return Vec::new();
        };
        // An attempt that has already ended when it is first committed was refused, and never rang.
        let is_begun = |attempt: &&Attempt| {
            let is_new = former.is_none_or(|former| !former.attempts.contains_key(&attempt.number));
            is_new && attempt.charge.is_some() && attempt.end.is_none()
        };
        let of_payer = |(payer, more): (&str, Exposure)| {
            let guard = pbx_at(common, call.tenant, payer).map_or(guard, |pbx| pbx.fraud_thresholds(guard));
            let begun = call.attempts.values().filter(is_begun).filter(|one| call.payer(one) == payer);
            let calls = count(begun.clone().count());
            // A short number on the tenant's own trunk is in no other country.
            let public =
                begun.filter(|one| one.to.number.starts_with('+') || !common.is_own_trunk(&one.trunk));
            let countries = public.map(|attempt| country(&attempt.to.number).to_owned());
            let countries: BTreeSet<String> =
                countries.filter(|one| !account.countries.contains_key(one)).collect();
            let known = account.caller(payer, call.initiator(payer), common.time);
            let up = self.exposure(call.tenant, payer, call.initiator(payer));
            let cost = known.hour.spent.0.saturating_add(up.reserved.0);
            let calls_max = guard.calls_per_minute.unwrap_or(CALLS_PER_MINUTE).into();
            let countries_max = guard.new_countries.unwrap_or(NEW_COUNTRIES).into();
            let measures = [
                (FraudReason::ManyCalls, known.calls.into(), calls.into(), Some(calls_max)),
                (
                    FraudReason::NewCountries,
                    known.countries.into(),
                    count(countries.len()).into(),
                    Some(countries_max),
                ),
                (FraudReason::CallsAtOnce, up.calls, more.calls, guard.calls_at_once.map(i64::from)),
                (FraudReason::HighCost, cost, more.reserved.0, guard.cost_per_hour.map(|limit| limit.0)),
            ];
            let counters = measures.into_iter().filter_map(|(reason, before, added, limit)| {
                Some(FraudCounter { reason, before, added, limit: limit? })
            });
            let counters: Vec<FraudCounter> = counters.filter(|counter| counter.added > 0).collect();
            (!counters.is_empty()).then(|| AddedUsage { payer: payer.to_owned(), calls, countries, counters })
        };
        let payers =
            exposure_change_by_payer(former, call).into_iter().filter(|(payer, _)| *payer != WHOLE_TENANT);
        payers.filter_map(of_payer).collect()
    }

    pub(crate) fn lift_block(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        number: &str,
    ) -> Outcome {
        let name = common.tenant(tenant).map(|config| config.name.clone());
        let name = name.ok_or_else(|| Refusal::NoTenant(tenant.to_string()))?;
        if self.fraud_block(tenant, number).is_none() {
            return Err(Refusal::NoSuch(format!("block of extension {name}/{}", excerpt(number))));
        }
        let known = self.accounts.get_mut(&tenant).and_then(|account| account.callers.get_mut(number));
        // Keep today's spend.
        known
            .into_iter()
            .for_each(|known| *known = CallerCounters { spent: known.spent, ..CallerCounters::default() });
        step.event(Some(tenant), EventKind::ExtensionUnblocked(number.to_owned()));
        step.effects.push(Publication::Audit(format!("lift block of extension {name}/{number}")));
        Ok(Reply::Done)
    }
}

/// The PBX behind this extension or DID, if any.
fn pbx_at<'a>(common: &'a Common, tenant: TenantId, payer: &str) -> Option<&'a Pbx> {
    let extension = match common.find::<Number>(tenant, payer).map(|number| &number.to) {
        Some(NumberTarget::Extension(extension)) => extension,
        _ => payer,
    };
    common.extension(tenant, extension)?.pbx.as_deref()
}

/// Warns when a counter reaches half of its threshold, and blocks the extension when it reaches the threshold.
fn warn_or_block(
    step: &mut ApplyStep<'_>,
    (tenant, number): (TenantId, &str),
    known: &mut CallerCounters,
    counter: FraudCounter,
) {
    let half = counter.limit - counter.limit / 2;
    if counter.after() >= counter.limit && known.blocked.is_none() {
        known.blocked = Some(FraudBlock { since: step.now, why: counter.reason });
        step.event(Some(tenant), EventKind::ExtensionBlocked(number.to_owned(), counter.reason));
    } else if counter.before < half && counter.after() >= half {
        step.event(Some(tenant), EventKind::ExtensionSuspected(number.to_owned(), counter.reason));
    }
}

fn count(items: usize) -> u32 {
    u32::try_from(items).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::billing::PeriodBounds;
    use crate::billing::money::Money;
    use crate::calls::AttemptEnd;
    use crate::calls::CallChange;
    use crate::calls::CallDirection;
    use crate::command::Command;
    use crate::fixture::*;
    use crate::tables::State;

    const ACME: TenantId = TenantId(1);

    /// Extension 101 calls these numbers in turn. Returns the fraud events and the number of accepted calls.
    fn calls(state: &mut State, numbers: impl Iterator<Item = String>) -> (Vec<&'static str>, usize) {
        let (mut alerts_seen, mut accepted) = (Vec::new(), 0);
        for (number, id) in numbers.zip(1_000..) {
            let attempt = paid_attempt(state, &number, 1);
            let created = run_at(state, 10_000, propose(1, id, create_paid(id, attempt)));
            accepted += usize::from(created.outcomes[0].is_ok());
            let ended =
                run_at(state, 10_000, propose(1, 10_000 + id, end_call(id.into(), CallChange::default())));
            let events = created.events.iter().chain(&ended.events).map(|event| event.kind.name());
            alerts_seen.extend(events.filter(|name| name.starts_with("extension.")));
        }
        (alerts_seen, accepted)
    }

    #[test]
    fn many_calls_in_a_minute_warn_and_then_block_until_the_block_is_lifted() {
        let mut state = with_account("100.00");
        let (alerts_seen, accepted) = calls(&mut state, (0..40).map(|n| format!("+4930{n:04}")));
        assert_eq!((alerts_seen, accepted), (vec!["extension.suspected", "extension.blocked"], 30));
        let why = state.billing.fraud_block(ACME, "101").map(|block| block.why);
        assert_eq!((why, state.billing.fraud_block(ACME, "102")), (Some(FraudReason::ManyCalls), None));
        let again = paid_attempt(&state, "+4930", 1);
        let refused = run_at(&mut state, 10_000, propose(1, 89, create_paid(9, again))).outcomes;
        assert_eq!(refused, [Err(Refusal::ExtensionBlocked("101".into()))]);
        // Internal calls are not blocked.
        assert!(run(&mut state, propose(1, 90, create_call(1))).outcomes[0].is_ok());
        let lift = |seq| propose(1, seq, Command::LiftBlock { tenant: ACME, number: "101".into() });
        assert_eq!(run(&mut state, lift(91)).events[0].kind.name(), "extension.unblocked");
        assert_eq!(state.billing.fraud_block(ACME, "101"), None);
        assert!(matches!(run(&mut state, lift(92)).outcomes[0], Err(Refusal::NoSuch(_))));
    }

    #[test]
    fn calls_to_many_new_countries_block_the_extension() {
        let mut state = with_account("100.00");
        let codes = [40, 41, 43, 44, 45, 46, 47, 48, 49, 420, 421, 423];
        let (alerts_seen, accepted) = calls(&mut state, codes.iter().map(|code| format!("+{code}5550123")));
        assert_eq!((alerts_seen, accepted), (vec!["extension.suspected", "extension.blocked"], 10));
    }

    #[test]
    fn repeated_calls_to_barred_numbers_block_the_extension() {
        let mut state = with_account("100.00");
        let mut alerts_seen = Vec::new();
        for id in 1..=12 {
            let applied =
                run(&mut state, propose(1, 100 + id, refuse_call(id.into(), Cause::ClassNotAllowed)));
            alerts_seen.extend(
                applied.events.iter().map(|event| event.kind.name()).filter(|name| name.starts_with("ext")),
            );
        }
        assert_eq!(alerts_seen, ["extension.suspected", "extension.blocked"]);
    }

    #[test]
    fn a_day_ends_by_a_committed_command_and_blocks_outlive_it() {
        let mut state = with_account("100.00");
        let open = |day: u64, month: u64| Command::OpenPeriods {
            periods: vec![PeriodBounds {
                tenant: ACME,
                day_ends: ClusterTime(day),
                month_ends: ClusterTime(month),
                month_begins: ClusterTime(1),
                days: None,
            }],
        };
        let spent = |state: &State| {
            let account = &state.billing.accounts[&ACME];
            [account.day.spent.0, account.month.spent.0, account.callers["101"].spent.0]
                .map(|micros| micros / 100_000)
        };
        let attempt = paid_attempt(&state, "+4930", 60);
        let answered = Attempt { answer: Some(ClusterTime(10_000)), ..attempt.clone() };
        run_at(&mut state, 10_000, propose(1, 80, create_paid(5, attempt)));
        let change = CallChange { attempts: vec![answered], ..CallChange::default() };
        run_at(&mut state, 20_000, propose(1, 81, end_call(5, change)));
        assert_eq!(spent(&state), [1, 1, 1]);
        run(&mut state, propose(1, 82, open(30_000, 90_000)));
        assert_eq!(spent(&state), [1, 1, 1], "the first period includes earlier spend");
        (0..12).for_each(|id| {
            run(&mut state, propose(1, 100 + id, refuse_call((50 + id).into(), Cause::ClassNotAllowed)));
        });
        run_at(&mut state, 40_000, propose(1, 83, open(50_000, 90_000)));
        assert_eq!(spent(&state), [0, 1, 0]);
        assert!(state.billing.fraud_block(ACME, "101").is_some());
        assert_eq!(
            state.billing.accounts[&ACME].callers["101"].hour.spent,
            Money(100_000),
            "the hourly window continues"
        );
        // Another node's proposal for the same day arrives late.
        run_at(&mut state, 41_000, propose(1, 84, open(50_001, 90_000)));
        assert_eq!(state.billing.accounts[&ACME].day.ends, ClusterTime(50_000));
        assert!(run(&mut state, propose(1, 85, open(41_000, 90_000))).outcomes[0].is_err());
    }

    fn with_thresholds(guard: &str) -> State {
        let mut state = with_account("100.00");
        let mut config = state.tenant(ACME).unwrap().clone();
        config.account.as_mut().unwrap().guard = serde_json::from_str(guard).unwrap();
        run(&mut state, propose(1, 70, configure(vec![crate::config::ConfigChange::tenant(config)])));
        state
    }

    /// The fraud events that a command emits; `None` if it is refused.
    fn alerts(state: &mut State, at: u64, command: Command) -> Option<String> {
        let applied = run_at(state, at, propose(1, state.position + 500, command));
        let names = applied.events.iter().filter_map(|event| event.kind.name().strip_prefix("extension."));
        applied.outcomes[0].is_ok().then(|| names.collect())
    }

    #[test]
    fn concurrent_calls_and_their_cost_warn_and_then_block() {
        for (guard, why) in [
            (r#"{"calls_at_once":4}"#, FraudReason::CallsAtOnce),
            (r#"{"cost_per_hour":"0.40"}"#, FraudReason::HighCost),
        ] {
            let mut state = with_thresholds(guard);
            let unanswered = calls(&mut state, (0..8).map(|n| format!("+4930{n}")));
            assert_eq!(unanswered, (vec![], 8), "calls that ended without cost do not count");
            let one = paid_attempt(&state, "+4930", 60);
            let alerts_seen: Vec<_> =
                (1..=5).filter_map(|id| alerts(&mut state, 10_000, create_paid(id, one.clone()))).collect();
            assert_eq!(alerts_seen, ["", "suspected", "", "blocked"]);
            assert_eq!(state.billing.fraud_block(ACME, "101").map(|block| block.why), Some(why));
        }
    }

    #[test]
    fn hourly_cost_includes_active_calls_and_expires_after_an_hour() {
        for (later, expected) in [(20_000, ["suspected", "blocked"]), (3_700_000, ["", "suspected"])] {
            let mut state = with_thresholds(r#"{"cost_per_hour":"0.40"}"#);
            let one = Attempt { answer: Some(ClusterTime(10_000)), ..paid_attempt(&state, "+4930", 60) };
            alerts(&mut state, 10_000, create_paid(1, one.clone()));
            alerts(&mut state, 15_000, end_call(1, CallChange::default()));
            let change = CallChange { paid_s: [(1, 180)].into(), ..CallChange::default() };
            let longer = Command::Checkpoint { call: CallId(3), epoch: CallEpoch(1), change };
            assert_eq!(
                [create_paid(3, one), longer].map(|one| alerts(&mut state, later, one).unwrap()),
                expected
            );
        }
    }

    #[test]
    fn forwarded_inbound_calls_are_refused_at_the_threshold_without_a_block() {
        for (guard, passes_later) in [
            (r#"{"calls_per_minute":3}"#, true),
            (r#"{"new_countries":3}"#, false),
            (r#"{"calls_at_once":3}"#, false),
            (r#"{"cost_per_hour":"0.30"}"#, false),
        ] {
            let mut state = with_thresholds(guard);
            let mut forwarded = |at, id: u64| {
                let one =
                    Attempt { by: Some(party("101")), ..paid_attempt(&state, &format!("+4{id}555"), 60) };
                let mut create = create_paid(id, one);
                let Command::CreateCall { call, .. } = &mut create else {
                    unreachable!("expected CreateCall")
                };
                (call.direction, call.from) = (CallDirection::Inbound, party("+33123"));
                alerts(&mut state, at, create)
            };
            assert_eq!(
                (3..=7).filter_map(|id| forwarded(10_000, id)).collect::<Vec<_>>(),
                [""; 3],
                "{guard}"
            );
            assert_eq!(forwarded(80_000, 8).is_some(), passes_later, "{guard}");
            let own = create_paid(9, paid_attempt(&state, "+4930", 60));
            assert_eq!(alerts(&mut state, 80_000, own).as_deref(), Some(""), "{guard}");
        }
    }

    #[test]
    fn calling_a_forwarded_extension_cannot_get_it_blocked() {
        let mut state = with_thresholds(r#"{"calls_per_minute":3}"#);
        let one = Attempt { by: Some(party("102")), ..paid_attempt(&state, "+4930", 60) };
        let alerts_seen: Vec<_> =
            (3..=7).filter_map(|id| alerts(&mut state, 10_000, create_paid(id, one.clone()))).collect();
        assert_eq!(alerts_seen, [""; 3]);
    }

    #[test]
    fn a_pbx_call_rate_threshold_follows_its_channels_or_its_own_setting() {
        for (pbx, most) in [
            (r#"{"channels":2}"#, 30),
            (r#"{"channels":20}"#, 60),
            (r#"{"guard":{"calls_per_minute":45}}"#, 45),
        ] {
            let mut state = with_account("100.00");
            let pbx = serde_json::from_str(pbx).unwrap();
            state.common.put_resource(ACME, crate::config::Extension { pbx, ..extension("101") });
            assert_eq!(calls(&mut state, (0..70).map(|n| format!("+4930{n:04}"))).1, most);
        }
    }

    #[test]
    fn transfers_to_barred_premium_numbers_count_once_each() {
        for (to, tries, is_blocked) in
            [("+881631000000", 9, false), ("+881631000000", 10, true), ("+4930123", 10, false)]
        {
            let mut state = with_account("100.00");
            let end = Some(AttemptEnd { at: ClusterTime(10_000), cause: Cause::ClassNotAllowed });
            let barred = |number: u32| Attempt { to: party(to), end: end.clone(), ..attempt(number + 2) };
            let change =
                |tries| CallChange { attempts: (0..tries).map(barred).collect(), ..CallChange::default() };
            for command in [create_call(1), checkpoint(1, change(5)), end_call(1, change(tries))] {
                alerts(&mut state, 10_000, command).unwrap();
            }
            assert_eq!(state.billing.fraud_block(ACME, "101").is_some(), is_blocked, "{to}, {tries} times");
        }
    }
}
