//! Channel limits of carrier trunks and customer PBXs. The state machine counts the calls, so concurrent calls at
//! different nodes cannot exceed a limit.

use std::collections::BTreeMap;

use crate::calls::{Attempt, Call, CallDirection, Calls, LegRecord};
use crate::config::{Common, Extension, Trunk};
use crate::ids::*;
use crate::outcome::Refusal;
use crate::trunks::{Trunks, legacy};

/// How long a PBX may use its burst channels.
const BURST_MS: u64 = 15 * 60_000;

/// The channels that calls to short numbers take on a tenant's own trunk. [`Trunks::free_channels`] counts them as
/// free.
fn short_channels(common: &Common, calls: &Calls, trunk: &Trunk) -> u32 {
    let Some((tenant, _)) = trunk.tenant.as_deref().and_then(|name| common.tenant_by_name(name)) else {
        return 0;
    };
    let attempts = calls.of_tenant(tenant).flat_map(Call::open_short_attempts);
    u32::try_from(attempts.filter(|attempt| attempt.trunk == trunk.name).count()).unwrap_or(u32::MAX)
}

/// The attempts that this version of a call begins on a trunk, or moves to another one.
pub(super) fn new_attempts<'a>(
    common: &'a Common,
    former: Option<&'a Call>,
    call: &'a Call,
) -> impl Iterator<Item = &'a Attempt> {
    let short = call.open_short_attempts().filter(|attempt| common.is_own_trunk(&attempt.trunk));
    call.open_outbound_attempts().chain(short).filter(move |attempt| is_new(former, attempt))
}

/// Whether an attempt has yet to leave on its trunk.
pub(super) fn is_new(former: Option<&Call>, attempt: &Attempt) -> bool {
    let known = former.and_then(|former| former.attempts.get(&attempt.number));
    attempt.answer.is_none() && known.is_none_or(|known| known.trunk != attempt.trunk)
}

impl Trunks {
    /// These tables as they would be without any active call, for a dry run.
    pub fn without_calls(&self) -> Trunks {
        Trunks { channels_in_use: Default::default(), ..self.clone() }
    }

    /// Checks that each trunk has a free channel for a new outbound attempt or an inbound call. Emergency calls are
    /// exempt.
    pub(crate) fn check_trunk_channels(
        &self,
        common: &Common,
        calls: &Calls,
        former: &Call,
        call: &Call,
        legs: &[LegRecord],
    ) -> Result<(), Refusal> {
        if legacy::predates_channel_limits(common) {
            return Ok(());
        }
        let out = new_attempts(common, Some(former), call);
        let out = out.filter(|attempt| !common.is_emergency(call.tenant, &attempt.to.number));
        // A leg that is added later comes from another call, which already had a channel for it.
        let inbound_trunks =
            legs.iter().filter(|_| former.legs.is_empty()).filter_map(LegRecord::inbound_trunk);
        let mut taken: BTreeMap<&str, u32> = BTreeMap::new();
        for name in out.map(|attempt| attempt.trunk.as_str()).chain(inbound_trunks) {
            let trunk = common.find::<Trunk>(TenantId::PROVIDER, name);
            let taken = taken.entry(name).or_default();
            let free = trunk.and_then(|trunk| {
                Some(self.free_channels(trunk)?.saturating_sub(short_channels(common, calls, trunk)))
            });
            if free.is_some_and(|free| free <= *taken) {
                return Err(Refusal::TrunkFull(name.to_owned()));
            }
            *taken += 1;
        }
        Ok(())
    }
}

/// Whether all channels of a PBX are in use, not counting the call `but`. Burst channels are available for 15
/// minutes from the start of the oldest excess call.
pub fn is_pbx_full(
    common: &Common,
    calls: &Calls,
    tenant: TenantId,
    extension: &Extension,
    but: Option<CallId>,
) -> bool {
    let Some(pbx) = extension.pbx.as_deref() else { return false };
    let Some(channels) = pbx.channels.and_then(|channels| usize::try_from(channels).ok()) else {
        return false;
    };
    let uses_pbx = |call: &&Call| {
        let is_from = call.direction != CallDirection::Inbound
            && call.from.number == extension.number
            && !call.is_left_by_caller;
        let mut open = call.attempts.values().filter(|attempt| attempt.end.is_none());
        let is_other = Some(call.id) != but;
        let is_linked = || {
            !crate::calls::legacy::counts_links_as_calls(common)
                && calls.is_behind_link(call, &extension.number)
        };
        is_other && (is_from || open.any(|attempt| attempt.to.number == extension.number)) && !is_linked()
    };
    let mut since: Vec<ClusterTime> =
        calls.of_tenant(tenant).filter(uses_pbx).map(|call| call.start).collect();
    if since.len() < channels {
        return false;
    }
    since.sort_unstable();
    let is_long = since.get(channels).is_some_and(|since| common.time.since_ms(*since) >= BURST_MS);
    is_long || since.len() >= usize::try_from(pbx.calls_max()).unwrap_or(usize::MAX)
}

/// Checks that each PBX that the call starts to ring has a free channel.
pub(crate) fn check_pbx_channels(
    common: &Common,
    calls: &Calls,
    former: &Call,
    call: &Call,
) -> Result<(), Refusal> {
    let new = call.attempts.values().filter(|attempt| !former.attempts.contains_key(&attempt.number));
    for attempt in new.filter(|attempt| attempt.end.is_none()) {
        let Some(extension) = common.extension(call.tenant, &attempt.to.number) else { continue };
        // An attended transfer takes over the channel of its consultation call.
        let is_consultation = |other: &Call| {
            let mut open = other.attempts.values().filter(|attempt| attempt.end.is_none());
            other.interaction == call.interaction
                && other.id != call.id
                && open.any(|one| one.to.number == extension.number)
        };
        let has_channel = || {
            !crate::calls::legacy::counts_links_as_calls(common)
                && calls.active().values().any(is_consultation)
        };
        if is_pbx_full(common, calls, call.tenant, extension, Some(call.id)) && !has_channel() {
            let limit = extension.pbx.as_deref().map_or(0, |pbx| pbx.calls_max());
            return Err(Refusal::LimitReached { name: format!("calls of PBX {}", extension.number), limit });
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::calls::CallChange;
    use crate::command::Command;
    use crate::config::{ConfigChange, Pbx, Tenant};
    use crate::fixture::*;
    use crate::outcome::Outcome;
    use crate::tables::State;

    #[test]
    fn calls_to_a_pbx_never_exceed_its_channels() {
        let mut state = started();
        state.common.apply_version = 2;
        let known = state.extension(TenantId(1), "102").unwrap().clone();
        let pbx = Some(Box::new(Pbx { channels: Some(2), ..Pbx::default() }));
        let put = ConfigChange::put("acme", Extension { pbx, ..known });
        run(&mut state, propose(1, 60, configure(vec![put]))).outcomes[0].clone().unwrap();
        let mut rings = |id: u64| {
            let attempt = Attempt { to: party("102"), ..attempt(1) };
            let change = CallChange { attempts: vec![attempt], ..CallChange::default() };
            run(&mut state, propose(1, 100 + id, create_call_with(id, change))).outcomes[0].clone()
        };
        assert!(rings(1).is_ok() && rings(4).is_ok());
        assert!(matches!(rings(7), Err(Refusal::LimitReached { .. })));
    }

    /// A state with a two-channel trunk, and a function that applies a command and returns its outcome.
    fn with_two_channels() -> (State, impl FnMut(&mut State, u64, Command) -> Outcome) {
        let mut state = started();
        state.common.apply_version = 2;
        let trunk = |name: &str, channels| Trunk {
            name: name.into(),
            proxy: "sip:192.0.2.1".into(),
            prefixes: vec!["+".into()],
            channels,
            ..Trunk::default()
        };
        let rules = serde_json::from_str(r#"{"country":"44","emergency":["999"]}"#).unwrap();
        let tenant = Tenant { dial_rules: Some(rules), ..tenant("acme") };
        let changes = vec![
            ConfigChange::put("", trunk("small", Some(2))),
            ConfigChange::put("", trunk("large", None)),
            ConfigChange::tenant(tenant),
        ];
        run(&mut state, propose(1, 60, configure(changes))).outcomes[0].clone().unwrap();
        let apply = |state: &mut State, seq: u64, command: Command| {
            let applied = run(state, propose(1, 100 + seq, command));
            state.check_invariants().unwrap();
            applied.outcomes[0].clone()
        };
        (state, apply)
    }

    fn out(number: u32, trunk: &str, to: &str) -> Attempt {
        Attempt { to: party(to), trunk: trunk.into(), ..attempt(number) }
    }

    #[test]
    fn calls_to_a_carrier_never_exceed_its_channels() {
        let full = Err(Refusal::TrunkFull("small".into()));
        let (mut state, mut apply) = with_two_channels();
        let small = |number: u32| out(number, "small", "+4930123");
        assert!(apply(&mut state, 1, create_paid(1, small(1))).is_ok());
        let two = CallChange { attempts: vec![small(2), small(3)], ..CallChange::default() };
        assert_eq!(apply(&mut state, 2, checkpoint(1, two)), full, "one is free, not two");
        assert!(apply(&mut state, 3, create_paid(4, out(1, "large", "+4930123"))).is_ok());
        // The first carrier failed.
        let reroute =
            |to: &str| CallChange { attempts: vec![out(1, to, "+4930123")], ..CallChange::default() };
        assert!(apply(&mut state, 4, checkpoint(4, reroute("small"))).is_ok());
        assert_eq!(apply(&mut state, 5, create_paid(7, small(1))), full);
        assert!(
            apply(&mut state, 6, create_paid(10, out(1, "small", "999"))).is_ok(),
            "an emergency call needs no free channel"
        );
        assert!(apply(&mut state, 7, end_call(10, CallChange::default())).is_ok());
        assert_eq!(apply(&mut state, 8, create_paid(7, small(1))), full);
        assert!(apply(&mut state, 9, checkpoint(4, reroute("large"))).is_ok());
        assert!(apply(&mut state, 10, create_paid(7, small(1))).is_ok(), "a channel is free again");
    }

    #[test]
    fn calls_to_short_numbers_never_exceed_the_channels_of_an_own_trunk() {
        let (mut state, mut apply) = with_two_channels();
        state.common.apply_version = 5;
        let small = state.find::<Trunk>(TenantId::PROVIDER, "small").unwrap().clone();
        state.common.put_resource(TenantId::PROVIDER, Trunk { tenant: Some("acme".into()), ..small });
        let short = |id: u64| {
            let attempts = vec![out(1, "small", "555")];
            create_call_with(id, CallChange { attempts, ..CallChange::default() })
        };
        assert!(apply(&mut state, 1, short(1)).is_ok() && apply(&mut state, 2, short(4)).is_ok());
        assert!(apply(&mut state, 3, short(7)).is_err());
        assert!(apply(&mut state, 4, end_call(1, CallChange::default())).is_ok());
        assert!(apply(&mut state, 5, short(7)).is_ok());
    }

    #[test]
    fn inbound_calls_occupy_trunk_channels_too() {
        let full = Err(Refusal::TrunkFull("small".into()));
        let (mut state, mut apply) = with_two_channels();
        let inbound_call = |id: u64| {
            let leg = LegRecord { trunk: "small".into(), ..leg(u128::from(id) + 1000, u128::from(id)) };
            let attempts = vec![Attempt { trunk: "small".into(), ..attempt(1) }];
            create_call_with(id, CallChange { legs: vec![leg], attempts, ..CallChange::default() })
        };
        assert!(
            apply(&mut state, 1, inbound_call(1)).is_ok() && apply(&mut state, 2, inbound_call(4)).is_ok()
        );
        assert_eq!(apply(&mut state, 3, inbound_call(7)), full);
        assert_eq!(apply(&mut state, 4, create_paid(7, out(1, "small", "+4930123"))), full);
        assert!(apply(&mut state, 5, end_call(1, CallChange::default())).is_ok());
        assert!(apply(&mut state, 6, inbound_call(7)).is_ok());
    }
}
