//! Hangs up on a phone that answers an orphaned call: the node that sent the INVITE failed or restarted before the call
//! was replicated. Without an ACK and a BYE, the user would hear silence until the phone gives up.

use std::net::IpAddr;

use tandem_sip::build::RequestBuilder;
use tandem_sip::dialog::Dialog;
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_state::Flow;

use super::{Endpoint, Output};
use crate::call;
use crate::context::NodeContext;
use crate::endpoint::dialog::DialogId;
use crate::endpoint::transport::to_sip;
use crate::failover::authority::request_origin;
use crate::features::linked_calls::is_loopback_flow;
use crate::routing::{self, trunks};

/// Whether Tandem could have sent an INVITE to this host: it has a phone of the answering extension, or is a carrier.
/// Nothing is sent to other hosts.
fn could_have_invited(ctx: &NodeContext<'_>, host: IpAddr, answer: &Message) -> bool {
    let is_phone = || {
        let called = answer.to().parse_uri().ok()?;
        let (tenant, _) = ctx.view.tenant_by_domain(called.host)?;
        let number = called.number()?;
        let mut phones = ctx.view.registrations.bindings_of(tenant, &number);
        let pbx = ctx.view.extension(tenant, &number).and_then(|own| own.pbx.as_ref()?.static_address());
        (phones.any(|phone| phone.spec.flow.remote.ip() == host) || pbx.is_some_and(|pbx| pbx.ip() == host))
            .then_some(())
    };
    is_phone().is_some() || !ctx.view.index().trunks.at_source(host).is_empty()
}

/// Whether the message is a 2xx to the INVITE of an orphaned call.
pub(super) fn is_unclaimed(ctx: &NodeContext<'_>, flow: &Flow, message: &Message) -> bool {
    let is_answer = message.status().is_some_and(|status| (200..300).contains(&status));
    if !is_answer || message.cseq().method != Method::Invite {
        return false;
    }
    DialogId::of_incoming(message).is_some_and(|dialog| {
        let rang = dialog.origin_node();
        let is_gone = rang == ctx.node() || ctx.view.nodes.is_down(rang);
        let is_orphaned =
            is_gone && !ctx.local.has_dialog(dialog) && ctx.view.calls.call_of(dialog.into()).is_none();
        is_orphaned && (is_loopback_flow(flow) || could_have_invited(ctx, flow.remote.ip(), message))
    })
}

/// Whether the output retransmits an INVITE whose leg has ended, as one that was abandoned with its flow. The phone
/// would ring when that flow is back, and no call would cancel it.
pub(super) fn is_orphaned_invite(ctx: &NodeContext<'_>, output: &Output) -> bool {
    let Output::Send { bytes, .. } = output else { return false };
    bytes.starts_with(b"INVITE ")
        && request_origin(bytes).is_some_and(|origin| !ctx.local.has_dialog(origin.leg.into()))
}

impl Endpoint {
    /// Sends ACK and BYE statelessly. A phone that misses the ACK retransmits its 2xx and gets both again.
    pub(super) fn hang_up_unclaimed(&mut self, ctx: &NodeContext<'_>, flow: Flow, answer: &Message) {
        // The response carries the same local dialog fields as the INVITE did.
        let Some(mut dialog) = Dialog::uac(answer, answer).ok().filter(|_| ctx.lease.is_valid) else {
            return;
        };
        let Some(own) = DialogId::of_incoming(answer) else { return };
        let sent_by = routing::sent_by(ctx.view, &flow);
        let cseq = answer.cseq().number;
        let via = |request: RequestBuilder, suffix: &str| {
            let request = request.via(
                to_sip(flow.transport).name(),
                &sent_by,
                &own.branch(cseq, &format!("u{suffix}")),
            );
            request.header(Header::UserAgent, &self.product).build()
        };
        let ack = via(dialog.ack(cseq), "a");
        // The lost node may have sent further requests in the dialog.
        dialog.local_cseq = call::last_cseq(cseq) - 1;
        let bye = via(dialog.request(Method::Bye).header(Header::Reason, "Q.850;cause=41"), "");
        if let (Ok(ack), Ok(bye)) = (ack, bye) {
            let senders = ctx.view.index().trunks.at_source(flow.remote.ip());
            let line = senders.first().and_then(|trunk| trunks::restored_trunk_line(ctx.view, &trunk.name));
            let flow = line.and_then(|line| trunks::next_hop(&line, &flow, &ack)).unwrap_or(flow);
            for message in [ack, bye] {
                self.emit(Output::Send { flow: flow.clone(), bytes: message.bytes().clone() });
            }
        }
    }
}
