//! Whom calls tried, how each try ended, and the records that come of them.

use serde::Serialize;
use tandem_encoding::Record;

use super::{CallDirection, Party};
use crate::billing::Charge;
use crate::billing::money::Money;
use crate::ids::*;
use crate::trunks::Carried;

/// One try of one destination: what becomes a CDR.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Attempt {
    /// Counts up from 1 within the call.
    #[n(1)]
    pub number: u32,
    /// Who is tried.
    #[n(2)]
    pub to: Party,
    /// When it began.
    #[n(3)]
    pub start: ClusterTime,
    /// When it was answered.
    #[n(4)]
    pub answer: Option<ClusterTime>,
    /// When and how it ended; one without an end is ended by `EndCall` at its stamp.
    #[n(5)]
    pub end: Option<AttemptEnd>,
    /// Media figures, once known.
    #[n(6)]
    pub quality: Option<Quality>,
    /// By which trunk, if it goes to outside or came from there.
    #[n(7, since = 2)]
    pub trunk: String,
    /// Who put the caller through to outside: that is his call, and not the caller's.
    #[n(8, since = 2)]
    pub by: Option<Party>,
    /// What it costs; `None`: nothing.
    #[n(9, since = 2)]
    pub charge: Option<Charge>,
    /// How each carrier took it, in the order in which they were asked.
    #[n(10, since = 2)]
    pub carriers: Vec<Carried>,
}

/// How an attempt ended.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct AttemptEnd {
    /// When.
    #[n(1)]
    pub at: ClusterTime,
    /// Why.
    #[n(2)]
    pub cause: Cause,
}

/// Why a call or attempt ended. Its SIP status and reason are looked up in `switching::refusal`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Cause {
    /// A party hung up after talking.
    #[n(1)]
    NormalClearing,
    /// The caller gave up before an answer.
    #[n(2)]
    Cancelled,
    /// Another phone or destination answered.
    #[n(3)]
    AnsweredElsewhere,
    /// 486 or 600.
    #[n(4)]
    Busy,
    /// 603, or 480 from the phone while it rang.
    #[n(5)]
    Declined,
    /// Rang to the end.
    #[n(6)]
    NoAnswer,
    /// No binding.
    #[n(7)]
    NotRegistered,
    /// No such number.
    #[n(8)]
    UnknownNumber,
    /// The phone or carrier could not be reached (timeout, transport error).
    #[n(9)]
    Unreachable,
    /// It answered with another failure.
    #[n(10)]
    Failed,
    /// A limit of the tenant.
    #[n(11)]
    LimitReached,
    /// Not permitted.
    #[n(12)]
    Forbidden,
    /// A common codec or media type was not found.
    #[n(13)]
    MediaNotAcceptable,
    /// No media at all for the configured time.
    #[n(14)]
    NoMedia,
    /// The longest allowed duration.
    #[n(15)]
    MaxDuration,
    /// The session timer ran out.
    #[n(16)]
    SessionExpired,
    /// An operator or tenant admin ended it.
    #[n(17)]
    AdminHangup,
    /// The node was stopped.
    #[n(18)]
    NodeShutdown,
    /// The node was lost.
    #[n(19)]
    NodeLost,
    /// An error of ours.
    #[n(20)]
    Internal,
    /// The account can't pay it, or no longer.
    #[n(21, since = 2)]
    NoCredit,
    /// The tenant's price list has no price for that number.
    #[n(22, since = 2)]
    NoRate,
    /// No more may be spent today or this month.
    #[n(23, since = 2)]
    SpendLimit,
    /// The tenant may not call numbers of that kind.
    #[n(24, since = 2)]
    ClassNotAllowed,
    /// The extension may call nobody outside until its block is lifted.
    #[n(25, since = 2)]
    ExtensionBlocked,
    /// Every carrier costs more than the tenant pays.
    #[n(26, since = 2)]
    BelowCost,
}

/// Media figures of an attempt, the worse of both directions.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct Quality {
    /// Mean opinion score times 100.
    #[n(1)]
    pub mos_x100: u16,
    /// Packets lost per million.
    #[n(2)]
    pub loss_ppm: u32,
    /// Interarrival jitter (RFC 3550) in microseconds.
    #[n(3)]
    pub jitter_us: u32,
    /// Longest silence on the wire in milliseconds.
    #[n(4)]
    pub longest_gap_ms: u32,
    /// Packets from the caller.
    #[n(5)]
    pub caller_packets: u64,
    /// Packets from the callee.
    #[n(6)]
    pub callee_packets: u64,
}

/// An authenticated call refused before any target was tried, or one for help that took place without a quorum.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct RefusedCall {
    /// The id it would have had.
    #[n(1)]
    pub id: CallId,
    /// Whose.
    #[n(2)]
    pub tenant: TenantId,
    /// Inside, from or to outside.
    #[n(3)]
    pub direction: CallDirection,
    /// Who called.
    #[n(4)]
    pub from: Party,
    /// What was dialled.
    #[n(5)]
    pub to: Party,
    /// When.
    #[n(6)]
    pub start: ClusterTime,
    /// Why not, or why it ended.
    #[n(7)]
    pub cause: Cause,
    /// When it was answered.
    #[n(8, since = 2)]
    pub answer: Option<ClusterTime>,
    /// When it ended, if it was more than refused.
    #[n(9, since = 2)]
    pub end: Option<ClusterTime>,
}

/// A call detail record as it is archived: one attempt from one party to one destination.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Cdr {
    /// `<call>-<attempt>`.
    #[n(1)]
    pub id: String,
    /// Kept over transfers.
    #[n(2)]
    pub interaction: InteractionId,
    /// The call.
    #[n(3)]
    pub call: CallId,
    /// Which attempt of it.
    #[n(4)]
    pub attempt: u32,
    /// Whose.
    #[n(5)]
    pub tenant: TenantId,
    /// Inside, from or to outside.
    #[n(6)]
    pub direction: CallDirection,
    /// Who called.
    #[n(7)]
    pub from: Party,
    /// Who was called.
    #[n(8)]
    pub to: Party,
    /// When it began.
    #[n(9)]
    pub start: ClusterTime,
    /// When it was answered.
    #[n(10)]
    pub answer: Option<ClusterTime>,
    /// When it ended.
    #[n(11)]
    pub end: ClusterTime,
    /// Start to end, nearest second.
    #[n(12)]
    pub duration_s: u32,
    /// Answer to end, nearest second; a started answer counts at least 1; 0 when not answered.
    #[n(13)]
    pub billed_s: u32,
    /// `None` when free of charge.
    #[n(14)]
    pub cost: Option<Money>,
    /// The tenant's currency.
    #[n(15)]
    pub currency: String,
    /// Why it ended.
    #[n(16)]
    pub cause: Cause,
    /// The carrier, empty inside.
    #[n(17)]
    pub trunk: String,
    /// The owner at the end.
    #[n(18)]
    pub node: NodeId,
    /// The ownership at the end.
    #[n(19)]
    pub epoch: CallEpoch,
    /// Media figures.
    #[n(20)]
    pub quality: Option<Quality>,
    /// By what it was charged.
    #[n(21, since = 2)]
    pub charge: Option<Charge>,
}
