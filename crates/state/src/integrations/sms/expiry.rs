//! Ends the waits of SMS: for a gateway, for a receipt, and for the rest of an inbound message.

use super::inbound::flush_fragments;
use super::missed_call::has_expired;
use super::progress::fail_sms;
use super::{FragmentKey, SmsGateway, Stage};
use crate::apply::ApplyStep;
use crate::bounds::DAY_MS;
use crate::config::Common;
use crate::ids::{ClusterTime, TenantId};
use crate::messaging::chat::MessageId;
use crate::sms::Sms;
use crate::tables::{OrdMap, State};

const QUEUED_MS: u64 = 4 * 3_600_000;
const RECEIPT_MS: u64 = 3 * DAY_MS;
const FRAGMENT_MS: u64 = 600_000;
const SEEN_MS: u64 = 3_600_000;
const EARLY_RECEIPT_MS: u64 = 600_000;
/// The rows of each table that one command ends.
const BATCH_MAX: usize = 1_000;

impl Sms {
    /// Whether [`SmsAction::Expire`](super::SmsAction::Expire) would change something. Scans the SMS tables.
    pub fn has_expired_sms(&self, common: &Common) -> bool {
        let (tables, now) = (self, common.time);
        self.expired_messages(common).next().is_some()
            || self.expired_fragments(common).next().is_some()
            || tables.seen.values().any(|(at, _)| now.since_ms(*at) >= SEEN_MS)
            || tables.texted_callers.values().any(|at| has_expired(*at, now))
            || tables.early_receipts.values().any(|(at, _)| now.since_ms(*at) >= EARLY_RECEIPT_MS)
    }

    fn expired_messages(&self, common: &Common) -> impl Iterator<Item = MessageId> {
        let expired = self.outbound.iter().filter(|(_, sms)| {
            let wait_ms = if sms.stage == Stage::Queued { QUEUED_MS } else { RECEIPT_MS };
            common.time.since_ms(sms.created) >= wait_ms || !has_sms_gateway(common, &sms.gateway)
        });
        expired.map(|(id, _)| *id)
    }

    fn expired_fragments<'a>(&'a self, common: &'a Common) -> impl Iterator<Item = &'a FragmentKey> {
        let all = self.fragments.iter();
        all.filter(|(_, fragments)| common.time.since_ms(fragments.since) >= FRAGMENT_MS).map(|(key, _)| key)
    }
}

fn has_sms_gateway(common: &Common, name: &str) -> bool {
    common.find::<SmsGateway>(TenantId::PROVIDER, name).is_some()
}

pub(super) fn expire_sms(state: &mut State, step: &mut ApplyStep<'_>) {
    for id in state.sms.expired_messages(&state.common).take(BATCH_MAX).collect::<Vec<_>>() {
        expire_message(state, step, id);
    }
    for key in state.sms.expired_fragments(&state.common).take(BATCH_MAX).cloned().collect::<Vec<_>>() {
        // The parts are dropped if the tenant has no room for another conversation.
        let _ = flush_fragments(state, step, &key);
    }
    state.sms.forget_texted(|_, at| has_expired(at, step.now));
    forget_old(&mut state.sms.seen, step.now, SEEN_MS);
    forget_old(&mut state.sms.early_receipts, step.now, EARLY_RECEIPT_MS);
}

/// A message without a receipt keeps its last state.
fn expire_message(state: &mut State, step: &mut ApplyStep<'_>, id: MessageId) {
    let Some(sms) = state.sms.outbound_sms(id) else { return };
    match sms.stage {
        Stage::Queued if has_sms_gateway(&state.common, &sms.gateway) => {
            fail_sms(state, step, id, &sms, "the gateway did not accept the message within 4 hours");
        }
        Stage::Queued => fail_sms(state, step, id, &sms, "the gateway was removed"),
        Stage::Sending => state.sms.lose_sms(&state.chat, step, id, sms, "the gateway's response was lost"),
        Stage::Sent | Stage::Unknown => {}
    }
    state.sms.take(id);
}

fn forget_old<T: Clone>(
    table: &mut OrdMap<(String, String), (ClusterTime, T)>,
    now: ClusterTime,
    kept_ms: u64,
) {
    let old = table.iter().filter(|(_, (at, _))| now.since_ms(*at) >= kept_ms);
    for key in old.map(|(key, _)| key.clone()).collect::<Vec<_>>() {
        table.remove(&key);
    }
}
