//! The results of `apply`: replies and refusals.

mod legacy;
pub(crate) mod stored;

use tandem_callflow::{Reason, reason};
use tandem_encoding::Record;

use crate::archive::Archived;
use crate::billing::money::Money;
use crate::event::Event;
use crate::ids::*;

/// The result of one log entry.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Applied {
    /// One per proposal, in order.
    pub outcomes: Vec<Outcome>,
    /// All events of the entry, in order.
    pub events: Vec<Event>,
    /// The entry's archive records, in order: CDRs, events, audit records and ledger entries.
    pub archive: Vec<Archived>,
}

/// The result of one proposal. It is cached in the deduplication window, so that a retry gets the same one.
pub type Outcome = Result<Reply, Refusal>;

/// The reply to a successful command.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum Reply {
    #[n(1)]
    Done,
    /// The binding's new revision.
    #[n(2)]
    Bound(#[n(1)] Revision),
    /// The new call's epoch.
    #[n(3)]
    Created(#[n(1)] CallEpoch),
    /// The number of CDRs written.
    #[n(4)]
    Ended(#[n(1)] u32),
    /// The names of the resources that `Configure` changed, in order; empty if nothing changed.
    #[n(5)]
    Configured(#[n(1)] Vec<String>),
    /// The number of the new ledger entry, and the resulting balance.
    #[n(6, since = 2)]
    Entered(#[n(1)] u64, #[n(2)] Money),
    /// The ID of a new order, port order, payment or refund.
    #[n(7, since = 3)]
    Placed(#[n(1)] u64),
    /// The ID of a new SMS.
    #[n(20, since = 4)]
    SmsQueued(#[n(1)] crate::messaging::chat::MessageId),
    /// The response that the first request with this idempotency key got.
    #[n(21, since = 5)]
    Response(#[n(1)] StoredResponse),
}

/// A successful API response, kept for repetitions of its request.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct StoredResponse {
    /// The HTTP status code.
    #[n(1)]
    pub status: u16,
    /// The body as the API has encrypted it, or empty.
    #[n(2)]
    pub body: String,
}

impl StoredResponse {
    /// The maximum length of a body.
    pub const BYTES_MAX: usize = 3_072;

    pub(crate) fn reply(&self) -> Outcome {
        if self.body.len() > Self::BYTES_MAX {
            return Err(crate::bounds::invalid(
                "body",
                reason!(TooLong, "exceeds {} bytes", Self::BYTES_MAX),
            ));
        }
        Ok(Reply::Response(self.clone()))
    }
}

/// The reason why a command was not applied. It is a value, not an error.
///
/// The variant's number is its code, and its fields are the parameters. Their strings are names, which are stored and
/// so never change. Only `Invalid`, `Conflict` and `PaymentRequired` have a text; see [`Refusal::without_text`].
#[derive(Debug, Clone, PartialEq, Eq, Record, thiserror::Error)]
pub enum Refusal {
    /// The request is older than the deduplication window, so its first try may or may not have been applied.
    #[error("the request is too old to retry; it may or may not have been applied")]
    #[n(1)]
    OutcomeForgotten,
    /// A later incarnation of the proposing node is known.
    #[error("a later incarnation of this node has started")]
    #[n(2)]
    StaleIncarnation,
    /// The node's lease ended.
    #[error("stale node epoch; the current epoch is {current}")]
    #[n(3)]
    StaleNodeEpoch {
        #[n(1)]
        current: NodeEpoch,
    },
    /// The call moved.
    #[error("the call is owned by node {owner} under epoch {epoch}")]
    #[n(4)]
    StaleCallEpoch {
        /// The current owner.
        #[n(1)]
        owner: NodeId,
        /// The current call epoch.
        #[n(2)]
        epoch: CallEpoch,
    },
    /// The binding has changed since the proposer read it.
    #[error("the binding has changed; its current revision is {current}")]
    #[n(5)]
    StaleRevision {
        #[n(1)]
        current: Revision,
    },
    /// The Call-ID is the same, and the CSeq is not higher (RFC 3261 section 10.3).
    #[error("the REGISTER is out of order")]
    #[n(6)]
    OutOfOrder,
    /// The command needs a higher state machine version. The golden replay files contain this message.
    #[error("needs apply version {needs}, in force is {current}")]
    #[n(7)]
    NotInForce {
        #[n(1)]
        needs: u16,
        #[n(2)]
        current: u16,
    },
    #[error("no tenant {0}")]
    #[n(8)]
    NoTenant(#[n(1)] String),
    #[error("no extension {0}")]
    #[n(9)]
    NoExtension(#[n(1)] String),
    /// The named resource does not exist, such as `number acme/+44`.
    #[error("no {0}")]
    #[n(10)]
    NoSuch(#[n(1)] String),
    #[error("no such binding")]
    #[n(11)]
    NoBinding,
    /// The call does not exist, or has ended.
    #[error("no such call")]
    #[n(12)]
    NoCall,
    /// A leg, call or node ID is already in use.
    #[error("{0} already exists")]
    #[n(13)]
    Exists(#[n(1)] String),
    /// A domain, number or name belongs to another owner.
    #[error("{what} belongs to {owner}")]
    #[n(14)]
    Taken {
        #[n(1)]
        what: String,
        #[n(2)]
        owner: String,
    },
    /// A tenant limit or a size limit of the state is reached.
    #[error("the limit of {limit} {name} is reached")]
    #[n(15)]
    LimitReached {
        /// The limit's name, such as `calls`.
        #[n(1)]
        name: String,
        #[n(2)]
        limit: u32,
    },
    /// The named resource has active calls.
    #[error("{0} has active calls")]
    #[n(16)]
    Busy(#[n(1)] String),
    /// A field has an invalid value.
    #[error("{field}: {why}")]
    #[n(17)]
    Invalid {
        #[n(1)]
        field: String,
        #[n(2)]
        why: Reason,
    },
    #[error("the idempotency key was already used with a different request")]
    #[n(18)]
    KeyReused,
    /// The node has not acquired a lease under this epoch yet.
    #[error("the node holds no lease under epoch {epoch}")]
    #[n(19)]
    NoLease {
        /// The epoch of the node's next lease.
        #[n(1)]
        epoch: NodeEpoch,
    },
    /// The same or a later attempt has already renewed the lease.
    #[error("attempt {last} has already renewed the lease")]
    #[n(20)]
    StaleAttempt {
        #[n(1)]
        last: u64,
    },
    /// The lease was renewed after the renewal that the proposer saw.
    #[error("the lease was renewed at position {last_renewal}")]
    #[n(21)]
    LeaseRenewed {
        #[n(1)]
        last_renewal: u64,
    },
    /// The starting node's release does not support the active state machine version.
    #[error(
        "cluster has state machine version {in_force}, but this release supports at most {newest}: install a newer one"
    )]
    #[n(22)]
    TooOld {
        /// The active version.
        #[n(1)]
        in_force: u16,
        /// The highest version that the starting node supports.
        #[n(2)]
        newest: u16,
    },
    #[error("the cluster key was changed by a concurrent request")]
    #[n(23)]
    StaleClusterKey {
        /// The active key.
        #[n(1)]
        current: Option<KeyId>,
    },
    /// The tenant's account cannot pay for the call.
    #[error("the account has insufficient credit")]
    #[n(24, since = 2)]
    NoCredit,
    /// The tenant or the extension has reached a spend limit.
    #[error("the {0} spend limit is reached")]
    #[n(25, since = 2)]
    SpendLimit(#[n(1)] String),
    /// The tenant may not call this number class.
    #[error("the tenant may not call this number class: {0}")]
    #[n(26, since = 2)]
    ClassNotAllowed(#[n(1)] String),
    /// Fraud detection has blocked the extension, until the block is lifted.
    #[error("extension {0} is blocked")]
    #[n(27, since = 2)]
    ExtensionBlocked(#[n(1)] String),
    /// The trunk has no free channel. Another trunk may take the call.
    #[error("all channels of trunk {0} are in use")]
    #[n(28, since = 2)]
    TrunkFull(#[n(1)] String),
    /// The trunk is at its `calls_per_second`. Another trunk may take the call, or this one after a wait.
    #[error("trunk {trunk} is at its calls per second")]
    #[n(39, since = 7)]
    TrunkAtRate {
        #[n(1)]
        trunk: String,
        /// The number of the first attempt that does not fit.
        #[n(2)]
        attempt: u32,
        #[n(3)]
        wait_ms: u64,
    },
    /// The request contradicts the current state, for the given reason.
    #[error("{0}")]
    #[n(29, since = 3)]
    Conflict(#[n(1)] Reason),
    /// An order cannot be paid. The text names the missing amount.
    #[error("{0}")]
    #[n(30, since = 3)]
    PaymentRequired(#[n(1)] Reason),
    /// The tenant's standing does not allow the call or order.
    #[error("the account is restricted or suspended; pay the overdue invoices, or contact your provider")]
    #[n(31, since = 3)]
    Suspended,
    /// An entry of the trash cannot be restored.
    #[error("nothing was restored, because of conflicts")]
    #[n(38, since = 5)]
    RestoreConflicts {
        /// The first conflicts.
        #[n(1)]
        first: Vec<Refusal>,
        /// The number of further ones.
        #[n(2)]
        more: u32,
    },
    /// The resource is not as the proposer read it. The proposer may read it again and retry with the same idempotency
    /// key.
    #[error("the resource was changed by a concurrent request")]
    #[n(32, since = 5)]
    ResourceChanged,
}
