//! Overload control for calls: a node that falls behind refuses new calls early, so that the admitted ones are set up
//! in time.
//!
//! The refusal comes before authentication and is stateless. It has no CDR, because a CDR is a Raft log entry, and
//! would make the refusal costly. It has no `Retry-After` either, because a carrier would then avoid the whole node for
//! that time, and return with all its load (RFC 5390 section 4.3).

mod rates;
mod recent;

use std::collections::BTreeMap;
use std::net::IpAddr;

use tandem_sip::header::Header;
use tandem_sip::uri::Uri;

use super::failed_logins::hash_of;
use super::is_emergency_invite;
use crate::context::{Load, NodeContext};
use crate::endpoint::Request;
use crate::features::linked_calls;
use crate::routing;
use rates::{Allowance, SourceRates};
use recent::RecentTransactions;

/// A node admits this many calls per second whatever its load. One phone's flood cannot stop all calls, then.
const FLOOR: usize = 20;
/// It also admits this many from the sources that are not busy, so that a dialler does not displace other callers.
const RESERVE: usize = 50;

/// For this long after a refusal, a raised load counts as high. Lasting overload then keeps a shorter backlog than a
/// stall may leave.
const OVERLOAD_HOLD_MS: u64 = 1_000;

/// For this long after an INVITE was let through, its retransmissions are not refused. It covers three of them.
const PASSED_MS: u64 = 4_000;

/// The number of source addresses that are counted separately. A busy source is almost certainly among the first.
const SOURCES_MAX: usize = 256;

/// The calls that overload control refused in some period.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ShedCalls {
    pub total: u64,
    /// The calls by source address. With very many sources, some are missing.
    pub by_source: BTreeMap<IpAddr, u64>,
}

impl ShedCalls {
    fn add(&mut self, source: IpAddr) {
        self.total += 1;
        if self.by_source.len() < SOURCES_MAX || self.by_source.contains_key(&source) {
            *self.by_source.entry(source).or_default() += 1;
        }
    }
}

/// The decision on an INVITE.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Verdict {
    Admit,
    Refuse,
    /// The INVITE is a retransmission of a refused one.
    RefuseAgain,
}

/// The recent decisions of overload control.
#[derive(Debug, Default)]
pub(super) struct Overload {
    floor: Allowance<FLOOR>,
    reserve: Allowance<RESERVE>,
    sources: SourceRates,
    /// A retransmission that crosses its 503 must not start a call that has no caller.
    refused: RecentTransactions,
    /// The INVITEs that passed. A retransmission that crosses its 401 is not a refused call.
    passed: RecentTransactions,
    last_refused_ms: Option<u64>,
    /// The refusals that have not been reported yet.
    pub(super) shed: ShedCalls,
}

impl Overload {
    pub(super) fn on_admitted(&mut self, now_ms: u64, source: IpAddr) {
        self.floor.take(now_ms);
        if !self.sources.is_busy(source) {
            self.reserve.take(now_ms);
        }
    }

    pub(super) fn decide(&mut self, ctx: &NodeContext<'_>, request: &Request) -> Verdict {
        let key = hash_of(&request.key);
        if self.refused.contains(key) {
            return Verdict::RefuseAgain;
        }
        let (now_ms, source) = (ctx.now.steady_ms, request.flow.remote.ip());
        self.sources.count(now_ms, source);
        self.passed.forget_before(now_ms.saturating_sub(PASSED_MS));
        let sheds = self.floor.is_used_up(now_ms)
            && self.is_behind(ctx, request)
            && (self.sources.is_busy(source) || self.reserve.is_used_up(now_ms))
            && !self.passed.contains(key)
            && !continues_a_call(request)
            && !may_be_emergency(ctx, request);
        if !sheds {
            self.passed.remember(key, now_ms);
            return Verdict::Admit;
        }
        self.refused.remember(key, now_ms);
        self.last_refused_ms = Some(now_ms);
        self.shed.add(source);
        Verdict::Refuse
    }

    fn is_behind(&self, ctx: &NodeContext<'_>, request: &Request) -> bool {
        let is_recent = |at_ms| ctx.now.steady_ms.saturating_sub(at_ms) < OVERLOAD_HOLD_MS;
        match ctx.local.load() {
            Load::Normal => false,
            Load::Raised if !self.last_refused_ms.is_some_and(is_recent) => false,
            // An answer to a challenge belongs to a call that the node has already worked on.
            Load::Raised | Load::High => request.message.header(Header::Authorization).is_none(),
            Load::Extreme => true,
        }
    }
}

fn continues_a_call(request: &Request) -> bool {
    linked_calls::is_loopback_flow(&request.flow) || request.message.header(Header::Replaces).is_some()
}

fn may_be_emergency(ctx: &NodeContext<'_>, Request { message, flow, .. }: &Request) -> bool {
    let dialled = Uri::parse(message.request_uri()).ok().and_then(|uri| uri.number());
    // A speed-dial code may stand for an emergency number, and Teams rewrites the dialled number.
    dialled.is_some_and(|dialled| dialled.starts_with('*'))
        || is_emergency_invite(ctx, message, flow)
        || routing::teams::addressed(ctx.view, flow, message).is_some()
}
