//! What `apply` answers.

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
    /// Facts for the archive, in order: CDRs, events, audit.
    pub archive: Vec<Archived>,
}

/// The answer to one proposal; kept in the outcome window, so that a retry gets the same one.
pub type Outcome = Result<Reply, Refusal>;

/// What a command that was carried out answers.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum Reply {
    /// Nothing to add.
    #[n(1)]
    Done,
    /// The binding's new revision.
    #[n(2)]
    Bound(#[n(1)] Revision),
    /// The call's ownership.
    #[n(3)]
    Created(#[n(1)] CallEpoch),
    /// How many CDRs were written.
    #[n(4)]
    Ended(#[n(1)] u32),
    /// The names of what was changed by `Configure`, in order; empty when everything was so already.
    #[n(5)]
    Configured(#[n(1)] Vec<String>),
    /// The number of the ledger's new entry, and what there is since then.
    #[n(6, since = 2)]
    Entered(#[n(1)] u64, #[n(2)] Money),
}

/// Why a command was not carried out. A value, not an error.
#[derive(Debug, Clone, PartialEq, Eq, Record, thiserror::Error)]
pub enum Refusal {
    /// The request is older than the window of outcomes: its first try may or may not have applied.
    #[error("the outcome of this request is no longer kept")]
    #[n(1)]
    OutcomeForgotten,
    /// A later incarnation of the proposing node is known.
    #[error("a later incarnation of this node has started")]
    #[n(2)]
    StaleIncarnation,
    /// The node's lease ended.
    #[error("the node's epoch is {current}")]
    #[n(3)]
    StaleNodeEpoch {
        /// What it is now.
        #[n(1)]
        current: NodeEpoch,
    },
    /// The call moved.
    #[error("the call is owned by node {owner} under epoch {epoch}")]
    #[n(4)]
    StaleCallEpoch {
        /// Who has it now.
        #[n(1)]
        owner: NodeId,
        /// Under which ownership.
        #[n(2)]
        epoch: CallEpoch,
    },
    /// The binding is newer.
    #[error("the binding has revision {current}")]
    #[n(5)]
    StaleRevision {
        /// What it is now.
        #[n(1)]
        current: Revision,
    },
    /// Same Call-ID, CSeq not higher (RFC 3261 section 10.3).
    #[error("the REGISTER is out of order")]
    #[n(6)]
    OutOfOrder,
    /// Rules that are not in force yet.
    #[error("needs apply version {needs}, in force is {current}")]
    #[n(7)]
    NotInForce {
        /// What the command needs.
        #[n(1)]
        needs: u16,
        /// What holds.
        #[n(2)]
        current: u16,
    },
    /// No such tenant.
    #[error("no tenant {0}")]
    #[n(8)]
    NoTenant(#[n(1)] String),
    /// No such extension.
    #[error("no extension {0}")]
    #[n(9)]
    NoExtension(#[n(1)] String),
    /// No such resource of this tenant, such as `number acme/+44`.
    #[error("no {0}")]
    #[n(10)]
    NoSuch(#[n(1)] String),
    /// No such binding.
    #[error("no such binding")]
    #[n(11)]
    NoBinding,
    /// No such call (or it has ended).
    #[error("no such call")]
    #[n(12)]
    NoCall,
    /// A leg, call or node id is taken.
    #[error("{0} exists already")]
    #[n(13)]
    Exists(#[n(1)] String),
    /// A domain, number or name belongs to somebody else.
    #[error("{what} belongs to {owner}")]
    #[n(14)]
    Taken {
        /// What.
        #[n(1)]
        what: String,
        /// Whose.
        #[n(2)]
        owner: String,
    },
    /// A limit of the tenant.
    #[error("the limit of {limit} {name} is reached")]
    #[n(15)]
    LimitReached {
        /// Such as `calls`.
        #[n(1)]
        name: String,
        /// Its value.
        #[n(2)]
        limit: u32,
    },
    /// It has calls up.
    #[error("{0} has calls up")]
    #[n(16)]
    Busy(#[n(1)] String),
    /// A value is not acceptable.
    #[error("{field}: {why}")]
    #[n(17)]
    Invalid {
        /// Where.
        #[n(1)]
        field: String,
        /// Why.
        #[n(2)]
        why: String,
    },
    /// The idempotency key was used with another request.
    #[error("the idempotency key was used with another request")]
    #[n(18)]
    KeyReused,
    /// The node's lease was not renewed under this epoch yet.
    #[error("the node holds no lease under epoch {epoch}")]
    #[n(19)]
    NoLease {
        /// The epoch of its next one.
        #[n(1)]
        epoch: NodeEpoch,
    },
    /// A later attempt renewed the lease already.
    #[error("attempt {last} has renewed the lease")]
    #[n(20)]
    StaleAttempt {
        /// That one.
        #[n(1)]
        last: u64,
    },
    /// The lease is younger than the proposer knew.
    #[error("the lease was renewed at position {last_renewal}")]
    #[n(21)]
    LeaseRenewed {
        /// Its last renewal.
        #[n(1)]
        last_renewal: u64,
    },
    /// A release that can't follow the rules in force.
    #[error(
        "apply version {in_force} is in force, and this release follows {newest} at most: install a newer one"
    )]
    #[n(22)]
    TooOld {
        /// What holds.
        #[n(1)]
        in_force: u16,
        /// What the starting node can follow.
        #[n(2)]
        newest: u16,
    },
    /// The cluster key was changed by somebody else meanwhile.
    #[error("the cluster key was changed by somebody else meanwhile")]
    #[n(23)]
    StaleClusterKey {
        /// Which one seals now.
        #[n(1)]
        current: Option<KeyId>,
    },
    /// The tenant's account can't pay the call.
    #[error("the account can't pay it")]
    #[n(24, since = 2)]
    NoCredit,
    /// The tenant or extension may spend no more now.
    #[error("the {0} spend limit is reached")]
    #[n(25, since = 2)]
    SpendLimit(#[n(1)] String),
    /// Numbers of that kind are not for this tenant.
    #[error("the tenant may not call numbers of this kind: {0}")]
    #[n(26, since = 2)]
    ClassNotAllowed(#[n(1)] String),
    /// Somebody has to lift its block first.
    #[error("extension {0} is blocked")]
    #[n(27, since = 2)]
    ExtensionBlocked(#[n(1)] String),
    /// Another carrier may take the call.
    #[error("all channels of trunk {0} are taken")]
    #[n(28, since = 2)]
    TrunkFull(#[n(1)] String),
}
