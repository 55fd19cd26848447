//! Bills stream minutes. A stream with a price is one more attempt of its call, so it reserves credit, counts against
//! spend limits, and becomes a CDR and ledger entries like any other. The state machine keeps these attempts by itself,
//! and the call's owner does not know them.

use std::ops::RangeInclusive;

use super::lifecycle::refuse_stream;
use super::{STREAMS_MAX, StreamKey};
use crate::apply::ApplyStep;
use crate::billing::money::{Money, Tariff};
use crate::billing::reservation::RESERVATION_S;
use crate::billing::{Charge, ResellerCharge};
use crate::bounds::truncate_party;
use crate::calls::{Attempt, AttemptEnd, Call, Cause, Cdr, Party};
use crate::config::{Common, RateDeck};
use crate::ids::{ClusterTime, TenantId};
use crate::numbers::class::NumberClass;
use crate::outcome::Refusal;
use crate::tables::State;

/// The attempt numbers of streams, which follow those of a call's owner.
pub const STREAM_ATTEMPTS: RangeInclusive<u32> = ATTEMPT_OFFSET + 1..=ATTEMPT_OFFSET + STREAMS_MAX;
/// Far above the numbers of a call's own attempts.
const ATTEMPT_OFFSET: u32 = 1_000;
/// The called number in the CDR of a stream. The name is the server's host.
const STREAM_NUMBER: &str = "stream";
/// A reservation is extended this long before it ends.
const LEAD_MS: u64 = 10_000;
/// The seconds to reserve: the first of these that the funds cover.
const INTERVALS_S: [u32; 4] = [RESERVATION_S, 20, 5, 1];

impl Attempt {
    /// Whether this attempt bills a stream.
    pub fn is_stream(&self) -> bool {
        STREAM_ATTEMPTS.contains(&self.number)
    }
}

impl Cdr {
    /// Whether this CDR bills a stream, and is no call to a party.
    pub fn is_stream(&self) -> bool {
        STREAM_ATTEMPTS.contains(&self.attempt)
    }
}

impl StreamKey {
    fn attempt(self) -> u32 {
        ATTEMPT_OFFSET.saturating_add(self.number)
    }
}

impl State {
    /// Runs on each tick: extends the reservations that end soon, and ends the streams whose paid time is over.
    pub(crate) fn extend_stream_charges(&mut self, step: &mut ApplyStep<'_>) {
        let due = |key: &StreamKey| {
            let attempt = self.calls.active().get(&key.call)?.attempts.get(&key.attempt())?;
            let paid_ms =
                u64::from(attempt.charge.as_ref().filter(|_| attempt.end.is_none())?.paid_s) * 1_000;
            let left_ms = attempt.answer?.plus_ms(paid_ms).since_ms(step.now);
            (left_ms <= LEAD_MS).then(|| (*key, attempt.clone(), left_ms == 0))
        };
        let due: Vec<_> = self.streams.active.keys().filter_map(due).collect();
        for (key, attempt, is_over) in due {
            if let (Err(refusal), true) = (reserve_for_stream(self, key, &attempt), is_over) {
                refuse_stream(self, step, key, &refusal);
            }
        }
    }
}

impl Common {
    /// The charge for a stream under the payer's rate deck, without a reservation. It is zero if the deck has no price.
    pub fn stream_rate(&self, payer: TenantId) -> Charge {
        let deck = |name: &str| self.find::<RateDeck>(TenantId::PROVIDER, name);
        let own = self.tenant(payer).and_then(|config| deck(&config.account.as_ref()?.rate_deck));
        let per_minute =
            own.and_then(|own| own.layered_price(self, |layer| Some((0, layer.stream_per_minute?))));
        Charge {
            deck: own.map(|own| own.name.clone()).unwrap_or_default(),
            prefix: String::new(),
            tariff: Tariff { per_minute: per_minute.unwrap_or_default(), ..Tariff::default() },
            paid_s: 0,
            class: NumberClass::Stream,
            since: ClusterTime(0),
            price_steps: Vec::new(),
            free_s: 0,
            reseller_charge: None,
            jurisdiction: None,
            bundles: Default::default(),
        }
    }
}

/// `None` if neither the tenant nor its reseller pays for streams.
fn stream_charge(common: &Common, tenant: TenantId) -> Option<Charge> {
    common.tenant(tenant).filter(|config| !config.is_off_net())?.account.as_ref()?;
    let resold =
        |reseller| Box::new(ResellerCharge { reseller, charge: common.stream_rate(reseller), cost: None });
    let charge =
        Charge { reseller_charge: common.reseller(tenant).map(resold), ..common.stream_rate(tenant) };
    let has_price = |charge: &Charge| charge.tariff.per_minute > Money(0);
    let is_paid = has_price(&charge) || charge.reseller_charges().any(|level| has_price(&level.charge));
    is_paid.then_some(charge)
}

/// Adds the stream's attempt with its first reservation.
pub(super) fn begin_stream_charge(
    state: &mut State,
    key: StreamKey,
    now: ClusterTime,
) -> Result<(), Refusal> {
    let tenant = state.calls.active().get(&key.call).ok_or(Refusal::NoCall)?.tenant;
    let Some((charge, stream)) = stream_charge(&state.common, tenant).zip(state.streams.active.get(&key))
    else {
        return Ok(());
    };
    let to = Party { number: STREAM_NUMBER.to_owned(), name: stream.settings.host().to_owned() };
    let attempt = Attempt {
        number: key.attempt(),
        to: truncate_party(&to),
        start: now,
        answer: Some(now),
        end: None,
        quality: None,
        trunk: String::new(),
        by: None,
        charge: Some(charge),
        carriers: Vec::new(),
    };
    reserve_for_stream(state, key, &attempt)
}

/// Stores the attempt with as long a further reservation as the funds cover.
fn reserve_for_stream(state: &mut State, key: StreamKey, attempt: &Attempt) -> Result<(), Refusal> {
    let former = state.calls.active().get(&key.call).ok_or(Refusal::NoCall)?;
    let extended = |seconds: u32| {
        let (mut call, mut attempt) = (former.clone(), attempt.clone());
        attempt.charge.iter_mut().for_each(|charge| charge.paid_s = charge.paid_s.saturating_add(seconds));
        call.attempts.insert(attempt.number, attempt);
        state.billing.check_credit(&state.common, &state.commerce, former, &mut call).map(|()| call)
    };
    let mut result: Result<Call, Refusal> = Err(Refusal::NoCredit);
    for seconds in INTERVALS_S {
        result = result.or_else(|_| extended(seconds));
    }
    state.put_call(result?);
    Ok(())
}

/// Ends the stream's attempt. A stream that never connected costs nothing, and has no CDR.
pub(super) fn end_stream_charge(state: &mut State, key: StreamKey, was_connected: bool, now: ClusterTime) {
    let charged =
        state.calls.active().get(&key.call).filter(|call| call.attempts.contains_key(&key.attempt()));
    let Some(mut call) = charged.cloned() else { return };
    if let Some(attempt) = call.attempts.remove(&key.attempt()).filter(|_| was_connected) {
        let end = Some(AttemptEnd { at: now, cause: Cause::NormalClearing });
        call.attempts.insert(attempt.number, Attempt { end, ..attempt });
    }
    state.put_call(call);
}
