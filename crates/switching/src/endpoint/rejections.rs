//! Repeats an INVITE's rejection that was relayed to another node's connection, if that node turns out to be lost.
//! A connection has no retransmissions, and the call has ended, so the caller would go on hearing ringback.

use std::collections::VecDeque;

use bytes::Bytes;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_state::Flow;

use super::Output;
use crate::context::NodeContext;
use crate::routing::reconnect;

/// The oldest rejection makes room for a new one.
const KEPT_MAX: usize = 1_000;
/// Timer H of RFC 3261. The ACK cannot end the wait, because it finds no owner once the call has ended.
const KEPT_MS: u64 = 32_000;
const POLL_MS: u64 = 500;

#[derive(Debug, Default)]
pub(super) struct RelayedRejections {
    kept: VecDeque<(u64, Flow, Message)>,
    due_ms: Option<u64>,
}

impl RelayedRejections {
    pub(super) fn on_sent(&mut self, ctx: &NodeContext<'_>, flow: &Flow, bytes: &Bytes) {
        let is_failure = || matches!(bytes.strip_prefix(b"SIP/2.0 "), Some([b'3'..=b'6', ..]));
        if flow.node == ctx.node() || !flow.is_connection() || !is_failure() {
            return;
        }
        let response = Message::parse(bytes.clone()).ok();
        let Some(response) = response.filter(|one| *one.method() == Method::Invite) else { return };
        if self.kept.len() == KEPT_MAX {
            self.kept.pop_front();
        }
        self.kept.push_back((ctx.now.steady_ms + KEPT_MS, flow.clone(), response));
        self.due_ms.get_or_insert(ctx.now.steady_ms + POLL_MS);
    }

    pub(super) fn poll_timeout(&self) -> Option<u64> {
        self.due_ms
    }

    /// Sends each rejection whose caller has moved to another connection. A caller that has had it ignores it.
    pub(super) fn handle_timeout(&mut self, ctx: &NodeContext<'_>, outputs: &mut VecDeque<Output>) {
        let now_ms = ctx.now.steady_ms;
        if self.due_ms.is_none_or(|due_ms| due_ms > now_ms) {
            return;
        }
        self.kept.retain(|(until_ms, flow, response)| {
            let Some(flow) = reconnect::flow_for_response(ctx, flow, response) else {
                return *until_ms > now_ms;
            };
            outputs.push_back(Output::Send { flow, bytes: response.bytes().clone() });
            false
        });
        self.due_ms = (!self.kept.is_empty()).then_some(now_ms + POLL_MS);
    }
}
