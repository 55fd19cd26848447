//! SMS to and from the tenants' DIDs.
//!
//! The chat archives every SMS, and its [`MessageId`] is the SMS's ID. The tables here hold only unfinished business:
//! outbound messages until their final state, and inbound parts until their message is complete.
//!
//! An outbound message is charged when it is queued, and refunded if it fails. A node must claim it before it sends it,
//! and only that node can put it back into the queue, so no message is sent twice.

mod action;
mod erasure;
mod expiry;
mod gateway;
mod inbound;
mod legacy;
mod missed_call;
mod opt_out;
mod price;
mod progress;
pub mod segments;
mod send;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::Arc;

use tandem_encoding::Record;

use crate::billing::money::Money;
use crate::config::{Common, Kind};
use crate::ids::{ClusterTime, TenantId};
use crate::messaging::chat::{DeliveryState, MessageId, SmsDetails};
use crate::privacy::Person;
use crate::tables::{OrdMap, Owner, ResourceChange, State, Subject, subject_tables};

pub use action::{NewSms, SmsAction, SmsEvent};
pub use gateway::{ReceiptIds, SmsGateway, SmsGatewayKind};
pub use inbound::{Concatenation, InboundSms};
pub use opt_out::{OPTED_OUT, SmsOptOut};
pub use price::SmsRate;
pub(crate) use price::check_sms_rates;
pub(crate) use progress::finish_sms;
pub use progress::{Progress, Receipt, ReceiptResult};

/// The parts of an outbound message.
pub const PARTS_MAX: u32 = 10;
/// The messages that one tenant can have in the queue of a gateway.
pub const QUEUED_PER_TENANT_MAX: u32 = 1_000;
/// The parts that a tenant on probation can send in a day.
pub const PROBATION_PARTS_PER_DAY: u32 = 50;
/// The rows of each table, and the queued messages of all tenants.
const ROWS_MAX: usize = 100_000;

subject_tables! {
    /// The replicated tables of SMS.
    pub struct Sms {
        stored {
            /// The outbound messages that have no final state yet.
            43 outbound: OrdMap<MessageId, Arc<OutboundSms>> =>
                Owner::Row(|sms| Some(sms.tenant)),
                Bound::Rule("a tenant queues at most QUEUED_PER_TENANT_MAX, and has a daily limit"),
                Travel::Stays("pending work finishes where it is");
            /// The parts of incomplete inbound messages.
            44 fragments: OrdMap<FragmentKey, Fragments> =>
                Owner::Row(|fragments| Some(fragments.tenant)),
                Bound::Share(Share::IncompleteSms),
                Travel::Stays("pending work finishes where it is");
            /// The parts that each tenant has sent: the UTC day, counted from the Unix epoch, and that day's parts.
            45 daily_parts: OrdMap<TenantId, (u64, u32)> =>
                Owner::Key(|tenant| tenant),
                Bound::Rule("a tenant has one row"),
                Travel::ArchiveAndTrash(Restore::Backup);
            /// Recent inbound messages and parts, by gateway and fingerprint: their time and session.
            53 seen: OrdMap<(String, String), (ClusterTime, u64)> =>
                Owner::Provider,
                Bound::Follows(Share::InboundSmsPerMinute),
                Travel::Stays("it is the provider's");
            /// Receipts that have overtaken the commit of their message's reference, by gateway and reference.
            54 early_receipts: OrdMap<(String, String), (ClusterTime, ReceiptResult)> =>
                Owner::Provider,
                Bound::Rule("a tenant queues at most QUEUED_PER_TENANT_MAX, and has a daily limit"),
                Travel::Stays("it is the provider's");
            /// The parts that each tenant has received: the minute since the Unix epoch, and that minute's parts.
            85 received_parts: OrdMap<TenantId, (u64, u32)> =>
                Owner::Key(|tenant| tenant),
                Bound::Rule("a tenant has one row"),
                Travel::Stays("the rows last for a short time");
            /// When each caller has last got the text after a missed call, by tenant and number.
            1006 texted_callers: OrdMap<(TenantId, String), ClusterTime> =>
                Owner::Key(|tenant| (tenant, String::new())),
                Bound::Rule("a tenant has at most TEXTED_CALLERS_MAX rows, each for a day"),
                Travel::Stays("the rows last for a short time");
        }
        derived {
            /// The messages that are queued or being sent, by gateway, tenant and age.
            queue: OrdMap<QueueKey, ()>,
            /// The outbound messages, by gateway and reference.
            references: OrdMap<(String, String, MessageId), ()>,
        }
    }
}

impl Subject for Sms {
    fn follow_resource(&mut self, _: &Common, change: ResourceChange<'_>) {
        if change.removes(Kind::Tenant) {
            let own = self.outbound.iter().filter(|(_, sms)| sms.tenant == change.owner);
            own.map(|(id, _)| *id).collect::<Vec<_>>().into_iter().for_each(|id| self.take(id));
        }
    }

    fn removal_blocker(&self, _: &State, _: TenantId, _: Kind, _: &str) -> Option<String> {
        None
    }

    /// Outbound messages can need a refund, so [`Sms::drop_sms_of`] removes those.
    fn erase(&mut self, _: &Common, person: &Person) {
        self.forget_texted(|(tenant, number), _| *tenant == person.tenant && person.is_in(number));
        for (key, fragments) in &self.fragments.clone() {
            if fragments.tenant == person.tenant && person.is_in(&key.remote) {
                self.fragments.remove(key);
            }
        }
    }

    fn shift_times(&mut self, common: &Common, by_ms: i64) {
        self.texted_callers.shift_times(by_ms);
        if !legacy::keeps_waits_in_place(common) {
            self.fragments.shift_times(by_ms);
            self.early_receipts.shift_times(by_ms);
        }
    }
}

/// A message's gateway, tenant, time of creation and ID.
pub type QueueKey = (String, TenantId, ClusterTime, MessageId);

/// The smallest ID, for range scans.
const FIRST_ID: MessageId = MessageId { thread: 0, number: 0 };

/// An outbound message without a final state.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct OutboundSms {
    #[n(1)]
    pub tenant: TenantId,
    #[n(2)]
    pub did: String,
    #[n(3)]
    pub remote: String,
    /// The author. It is empty for a program.
    #[n(4)]
    pub extension: String,
    /// Empty once the gateway has the whole message.
    #[n(5)]
    pub text: String,
    #[n(6)]
    pub parts: u32,
    #[n(7)]
    pub gateway: String,
    #[n(8)]
    pub created: ClusterTime,
    /// The amounts that the tenant and its reseller have paid.
    #[n(9)]
    pub charges: Vec<(TenantId, Money)>,
    #[n(10)]
    pub stage: Stage,
    /// The token of the latest claim.
    #[n(11)]
    pub claim: u64,
    /// The submissions that the gateway has accepted: one for each part by SMPP, and one in all by HTTP.
    #[n(12)]
    pub accepted: Vec<Submission>,
    /// The ledger entry of each payer, whose treatment a refund has.
    #[n(13, since = 5)]
    pub entries: Vec<(TenantId, crate::billing::Corrected)>,
}

/// The progress of an outbound message.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub enum Stage {
    #[n(1)]
    Queued,
    /// A node has claimed the message.
    #[n(2)]
    Sending,
    /// The message awaits its receipts.
    #[n(3)]
    Sent,
    /// The gateway's response was lost.
    #[n(4)]
    Unknown,
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Submission {
    /// The gateway's ID.
    #[n(1)]
    pub reference: String,
    #[n(2)]
    pub is_delivered: bool,
}

/// Identifies a concatenated inbound message. Its parts may come through different gateways.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Record)]
pub struct FragmentKey {
    #[n(1)]
    pub did: String,
    #[n(2)]
    pub remote: String,
    #[n(3)]
    pub reference: u16,
    #[n(4)]
    pub total: u8,
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Fragments {
    /// The DID's tenant when the first part arrived.
    #[n(1)]
    pub tenant: TenantId,
    #[n(2)]
    pub since: ClusterTime,
    /// UTF-16 code units by part number. Some senders split a surrogate pair between two parts.
    #[n(3)]
    pub parts: BTreeMap<u8, Vec<u16>>,
}

impl OutboundSms {
    fn queue_key(&self, id: MessageId) -> Option<QueueKey> {
        let is_queued = matches!(self.stage, Stage::Queued | Stage::Sending);
        is_queued.then(|| (self.gateway.clone(), self.tenant, self.created, id))
    }

    fn reference_keys(&self, id: MessageId) -> impl Iterator<Item = (String, String, MessageId)> {
        self.accepted.iter().map(move |one| (self.gateway.clone(), one.reference.clone(), id))
    }

    /// The details for the archive. A failed message has no price.
    fn details(&self, state: DeliveryState, error: &str) -> SmsDetails {
        let own = self.charges.iter().find(|(payer, _)| *payer == self.tenant);
        let price = own.map(|(_, price)| *price).filter(|_| state != DeliveryState::Failed);
        SmsDetails { parts: self.parts, price, state, error: error.to_owned(), bookings: Vec::new() }
    }
}

impl Sms {
    /// The messages that are queued or being sent at a gateway, from `tenant` on, by tenant and age.
    pub fn queued<'a>(
        &'a self,
        gateway: &'a str,
        tenant: TenantId,
    ) -> impl Iterator<Item = (TenantId, MessageId)> + 'a {
        let rows = self.queue.range((gateway.to_owned(), tenant, ClusterTime(0), FIRST_ID)..);
        rows.take_while(move |((of, ..), ())| of == gateway).map(|((_, tenant, _, id), ())| (*tenant, *id))
    }

    fn put(&mut self, id: MessageId, sms: OutboundSms) {
        self.take(id);
        self.index(id, &sms);
        self.outbound.insert(id, Arc::new(sms));
    }

    fn take(&mut self, id: MessageId) {
        let Some(sms) = self.outbound.remove(&id) else { return };
        if let Some(row) = sms.queue_key(id) {
            self.queue.remove(&row);
        }
        for row in sms.reference_keys(id) {
            self.references.remove(&row);
        }
    }

    fn index(&mut self, id: MessageId, sms: &OutboundSms) {
        self.queue.extend(sms.queue_key(id).map(|row| (row, ())));
        self.references.extend(sms.reference_keys(id).map(|row| (row, ())));
    }

    pub(crate) fn rebuild_derived(&mut self) {
        (self.queue, self.references) = (OrdMap::new(), OrdMap::new());
        for (id, sms) in &self.outbound.clone() {
            self.index(*id, sms);
        }
    }
}
