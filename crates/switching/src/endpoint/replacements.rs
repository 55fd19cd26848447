//! Replaces a carrier's connection that closes while calls ring on it (RFC 3261 section 18.2.2). The carrier keeps its
//! transactions, so the callee would ring on. The calls fail if the new connection fails too.

use tandem_state::Flow;

use crate::context::NodeContext;
use crate::routing::reconnect;

/// A replacement that closes within this time has failed, and is not replaced.
const TRIAL_MS: u64 = 10_000;

#[derive(Debug, Default)]
pub(super) struct Replacements {
    on_trial: Vec<(u64, Flow)>,
}

impl Replacements {
    pub(super) fn open(&mut self, ctx: &NodeContext<'_>, closed: &Flow) -> Option<Flow> {
        let now_ms = ctx.now.steady_ms;
        self.on_trial.retain(|(until_ms, _)| *until_ms > now_ms);
        if self.on_trial.iter().any(|(_, flow)| flow == closed) {
            return None;
        }
        let flow = reconnect::to_same_carrier_host(ctx, closed).filter(|flow| flow != closed)?;
        self.on_trial.push((now_ms + TRIAL_MS, flow.clone()));
        Some(flow)
    }
}
