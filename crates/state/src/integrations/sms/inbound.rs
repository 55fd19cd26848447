//! Receives inbound messages: drops repetitions, and reassembles concatenated messages.

use std::collections::BTreeMap;

use tandem_callflow::reason;
use tandem_encoding::Record;

use super::opt_out::Keyword;
use super::segments::Segments;
use super::{FragmentKey, Fragments, ROWS_MAX, SmsEvent};
use crate::apply::ApplyStep;
use crate::bounds::{PARTY_NUMBER_MAX, check_len, check_non_blank_len, invalid, truncate};
use crate::commerce::{Commerce, Standing};
use crate::config::Common;
use crate::event::EventKind;
use crate::ids::{ClusterTime, TenantId};
use crate::messaging::chat::{ConversationKey, DeliveryState, NewMessage, SmsDetails};
use crate::outcome::Refusal;
use crate::shares::{Share, TenantShares, legacy};
use crate::sms::Sms;
use crate::tables::State;

/// A longer inbound text is cut off.
const TEXT_BYTES_MAX: usize = 16_384;
/// The code units of one part of a concatenated message.
const PART_UNITS_MAX: usize = 1_024;
/// The incomplete messages of all tenants, and of one DID.
const INCOMPLETE_MAX: u32 = 10_000;
const INCOMPLETE_PER_DID_MAX: usize = 100;
/// An SMSC repeats an unacknowledged part within this time.
const REDELIVERY_MS: u64 = 120_000;
const MINUTE_MS: u64 = 60_000;
/// Stands for the parts that never arrived.
const GAP: &str = "[…]";

/// An inbound message, or one of its parts.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct InboundSms {
    #[n(1)]
    pub gateway: String,
    #[n(2)]
    pub did: String,
    /// A number in E.164 form, a short code, or an alphanumeric sender.
    #[n(3)]
    pub remote: String,
    /// UTF-16 code units.
    #[n(4)]
    pub text: Vec<u16>,
    #[n(5)]
    pub concatenation: Option<Concatenation>,
    /// The gateway's ID of the message. SMPP has none, so there it is a hash of the PDU.
    #[n(6)]
    pub fingerprint: String,
    /// Identifies the SMPP session. It is 0 if the fingerprint is an ID.
    #[n(7)]
    pub session: u64,
}

/// A part's place in its message.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Concatenation {
    #[n(1)]
    pub reference: u16,
    #[n(2)]
    pub total: u8,
    /// From 1.
    #[n(3)]
    pub number: u8,
}

impl InboundSms {
    /// 3GPP TS 23.040 has the receiver ignore a header with impossible numbers.
    fn part(&self) -> Option<Concatenation> {
        self.concatenation.filter(|part| part.total > 1 && (1..=part.total).contains(&part.number))
    }
}

impl Sms {
    pub(crate) fn received_in_minute(&self, tenant: TenantId, now: ClusterTime) -> u32 {
        let counted = self.received_parts.get(&tenant).filter(|(minute, _)| *minute == now.0 / MINUTE_MS);
        counted.map_or(0, |(_, parts)| *parts)
    }

    /// Scans the table, which has at most [`INCOMPLETE_MAX`] rows.
    pub(crate) fn incomplete_of(&self, tenant: TenantId) -> usize {
        self.fragments.values().filter(|fragments| fragments.tenant == tenant).count()
    }

    /// Notes an arrival, and tells whether it repeats an earlier one. Within one SMPP session, equal PDUs are separate
    /// messages: a person can write "yes" twice. In the next session, the SMSC repeats one whose response was lost.
    fn is_repeated(&mut self, sms: &InboundSms, now: ClusterTime) -> bool {
        let (seen, key) = (&mut self.seen, (sms.gateway.clone(), sms.fingerprint.clone()));
        let earlier = seen.get(&key).copied();
        if earlier.is_some() || seen.len() < ROWS_MAX {
            seen.insert(key, (now, sms.session));
        }
        earlier.is_some_and(|(at, session)| {
            sms.session == 0 || (session != sms.session && now.since_ms(at) < REDELIVERY_MS)
        })
    }

    fn check_room_for(&self, key: &FragmentKey) -> Result<(), Refusal> {
        let table = &self.fragments;
        let first = FragmentKey { did: key.did.clone(), remote: String::new(), reference: 0, total: 0 };
        let of_did = table.range(first..).take_while(|(other, _)| other.did == key.did).count();
        if table.contains_key(key)
            || (of_did < INCOMPLETE_PER_DID_MAX && table.len() < INCOMPLETE_MAX as usize)
        {
            return Ok(());
        }
        Err(Refusal::LimitReached { name: "incomplete SMS".to_owned(), limit: INCOMPLETE_MAX })
    }
}

/// The tenant that receives a DID's SMS now.
pub(super) fn sms_recipient(common: &Common, commerce: &Commerce, did: &str) -> Option<TenantId> {
    let (tenant, number) = common.find_did(did).filter(|(tenant, _)| !common.is_off_net(*tenant))?;
    (number.sms.is_some() && commerce.customer(tenant).standing() < Standing::Suspended).then_some(tenant)
}

pub(super) fn receive_sms(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    sms: &InboundSms,
) -> Result<(), Refusal> {
    check_non_blank_len("from", &sms.remote, PARTY_NUMBER_MAX)?;
    check_len("fingerprint", &sms.fingerprint, 128)?;
    let Some(tenant) = sms_recipient(&state.common, &state.commerce, &sms.did) else {
        return follow_undelivered_stop(state, step, sms);
    };
    if !legacy::predates_shares(state) {
        take_share(state, step, tenant, sms)?;
    }
    if state.sms.is_repeated(sms, step.now) {
        return Ok(());
    }
    match sms.part() {
        Some(part) => add_fragment(state, step, tenant, sms, part),
        None => {
            let text = String::from_utf16_lossy(&sms.text);
            let parts = Segments::of(truncate(&text, TEXT_BYTES_MAX)).count().max(1);
            post_inbound_sms(state, step, tenant, (&sms.did, &sms.remote), &text, parts)
        }
    }
}

/// A STOP counts also while its DID receives nothing, because the tenant may send again later.
fn follow_undelivered_stop(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    sms: &InboundSms,
) -> Result<(), Refusal> {
    let keyword = Keyword::of(&state.common, &String::from_utf16_lossy(&sms.text));
    let owner = state.find_did(&sms.did).map(|(tenant, _)| tenant);
    let tenant = owner.filter(|_| keyword == Some(Keyword::Stop) && sms.part().is_none());
    let tenant = tenant.ok_or_else(|| Refusal::NoSuch("DID with SMS".to_owned()))?;
    Keyword::Stop.follow(&mut state.common, &state.commerce, step, tenant, (&sms.did, &sms.remote));
    Ok(())
}

/// Counts an arrival. The gateway repeats a refused one, so this comes before the arrival is noted as seen.
fn take_share(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    sms: &InboundSms,
) -> Result<(), Refusal> {
    let shares = TenantShares::of(&state.common, &state.commerce, tenant);
    let received = state.sms.received_in_minute(tenant, step.now);
    shares
        .check(Share::InboundSmsPerMinute, received as usize, 0)
        .map_err(|shortage| shortage.refuse(step))?;
    let key = sms.part().map(|Concatenation { reference, total, .. }| FragmentKey {
        did: sms.did.clone(),
        remote: sms.remote.clone(),
        reference,
        total,
    });
    if let Some(key) = key.filter(|key| !state.sms.fragments.contains_key(key)) {
        state.sms.check_room_for(&key)?;
        let (own, all) = (state.sms.incomplete_of(tenant), state.sms.fragments.len());
        shares.check(Share::IncompleteSms, own, all).map_err(|shortage| shortage.refuse(step))?;
    }
    state.sms.received_parts.insert(tenant, (step.now.0 / MINUTE_MS, received.saturating_add(1)));
    Ok(())
}

fn add_fragment(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    sms: &InboundSms,
    Concatenation { reference, total, number }: Concatenation,
) -> Result<(), Refusal> {
    if sms.text.len() > PART_UNITS_MAX {
        return Err(invalid("text", reason!(TooLong as oversized, "is too long for a part")));
    }
    let key = FragmentKey { did: sms.did.clone(), remote: sms.remote.clone(), reference, total };
    let known = state.sms.fragments.get(&key);
    // Another text in the same place means that the sender has reused the reference.
    if known.and_then(|known| known.parts.get(&number)).is_some_and(|text| *text != sms.text) {
        flush_fragments(state, step, &key)?;
    }
    state.sms.check_room_for(&key)?;
    let new = || Fragments { tenant, since: step.now, parts: BTreeMap::new() };
    let fragments = state.sms.fragments.entry(key.clone()).or_insert_with(new);
    fragments.parts.insert(number, sms.text.clone());
    if fragments.parts.len() == usize::from(total) { flush_fragments(state, step, &key) } else { Ok(()) }
}

/// Delivers the parts that have arrived, unless the DID has changed hands.
pub(super) fn flush_fragments(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    key: &FragmentKey,
) -> Result<(), Refusal> {
    let fragments = state.sms.fragments.remove(key);
    let Some(fragments) =
        fragments.filter(|one| sms_recipient(&state.common, &state.commerce, &key.did) == Some(one.tenant))
    else {
        return Ok(());
    };
    let part = |number| fragments.parts.get(&number).cloned().unwrap_or_else(|| GAP.encode_utf16().collect());
    let text = String::from_utf16_lossy(&(1..=key.total).flat_map(part).collect::<Vec<u16>>());
    post_inbound_sms(state, step, fragments.tenant, (&key.did, &key.remote), &text, key.total.into())
}

pub(super) fn post_inbound_sms(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    (did, remote): (&str, &str),
    text: &str,
    parts: u32,
) -> Result<(), Refusal> {
    let (conversation, text) = (&ConversationKey::sms(did, remote), truncate(text, TEXT_BYTES_MAX));
    let details = SmsDetails { parts, state: DeliveryState::Received, ..SmsDetails::default() };
    let sms = Some(details.clone());
    let id = state.chat.post_chat(
        &mut state.common,
        &state.commerce,
        &state.archive,
        &state.registrations,
        step,
        NewMessage { tenant, conversation, from: "", text, sms, original: None },
    )?;
    if let Some(keyword) = Keyword::of(&state.common, text) {
        keyword.follow(&mut state.common, &state.commerce, step, tenant, (did, remote));
    }
    let event =
        SmsEvent { id, did: did.to_owned(), remote: remote.to_owned(), text: text.to_owned(), details };
    step.event(Some(tenant), EventKind::Sms(Box::new(event)));
    Ok(())
}
