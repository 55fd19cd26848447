//! The signs that a registrar has died or lost the binding, or that one is back. Each is worth a REGISTER at once.

use std::net::SocketAddr;

use tandem_state::config::Trunk;
use tandem_state::trunks::SuccessWindow;

use crate::context::NodeContext;

/// The shortest time between two such requests. A carrier that refuses many calls must not get a REGISTER for each.
const PAUSE_MS: u64 = 20_000;

#[derive(Debug, Clone, Default)]
pub(super) struct Doubt {
    /// The addresses that this node avoided at the last look.
    avoided: Vec<SocketAddr>,
    /// The calls of all nodes that the carrier had accepted or refused at the last look.
    accepted: Option<SuccessWindow>,
    is_pending: bool,
    paused_until_ms: u64,
}

impl Doubt {
    /// Whether a ping or a call has failed at the registrar, or a call of any node on the trunk.
    pub(super) fn is_raised(&mut self, ctx: &NodeContext<'_>, trunk: &Trunk, registrar: SocketAddr) -> bool {
        let is_avoided = ctx.local.is_avoided(registrar);
        let was_avoided =
            std::mem::replace(&mut self.avoided, Vec::from_iter(is_avoided.then_some(registrar)));
        let accepted = ctx.view.trunks.trunk_health(&trunk.name).accepted;
        let has_failed = self.accepted.replace(accepted).is_some_and(|former| former != accepted)
            && accepted.successes & 1 == 0;
        self.is_pending |= has_failed || (is_avoided && !was_avoided.contains(&registrar));
        let is_due = self.is_pending && ctx.now.steady_ms >= self.paused_until_ms;
        if is_due {
            (self.is_pending, self.paused_until_ms) = (false, ctx.now.steady_ms + PAUSE_MS);
        }
        is_due
    }

    /// Whether one of the `failed` addresses is no longer avoided. It then leaves that list.
    pub(super) fn has_recovered(&mut self, ctx: &NodeContext<'_>, failed: &mut Vec<SocketAddr>) -> bool {
        let avoided = failed.iter().copied().filter(|address| ctx.local.is_avoided(*address)).collect();
        let former = std::mem::replace(&mut self.avoided, avoided);
        failed.extract_if(.., |address| former.contains(address) && !self.avoided.contains(address)).count()
            > 0
    }
}
