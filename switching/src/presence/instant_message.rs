//! Delivers stored instant messages to phones with SIP MESSAGE (RFC 3428).

use std::collections::BTreeSet;

use imbl::ordmap::DiffItem;
use tandem_sip::build::RequestBuilder;
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_state::config::{InstantMessage, Kind, Reference, Rows};
use tandem_state::{Binding, State, TenantId};

use crate::context::NodeContext;
use crate::endpoint::dialog::DialogId;
use crate::endpoint::transport::to_sip;
use crate::routing;

/// The extensions that have new messages.
pub fn recipients(before: &Rows<InstantMessage>, now: &Rows<InstantMessage>) -> BTreeSet<(TenantId, String)> {
    let new = before.diff(now).filter_map(|item| match item {
        DiffItem::Add((tenant, _), text) => Some((*tenant, text.to.clone())),
        DiffItem::Remove(..) | DiffItem::Update { .. } => None,
    });
    new.collect()
}

/// An extension's undelivered messages, oldest first.
pub fn undelivered<'a>(state: &'a State, tenant: TenantId, number: &str) -> Vec<&'a InstantMessage> {
    let own = Reference { kind: Kind::Extension, key: number.to_owned() };
    let texts = state.referring_to(tenant, &own).filter(|by| by.kind == Kind::InstantMessage);
    let texts = texts.filter_map(|by| state.find::<InstantMessage>(tenant, &by.key));
    texts.filter(|text| text.to == number).collect()
}

/// Builds the MESSAGE for a phone. The From tag is the message ID, so the response identifies the message.
pub fn build_message(
    ctx: &NodeContext<'_>,
    text: &InstantMessage,
    binding: &Binding,
    product: &str,
) -> Option<Message> {
    let spec = &binding.spec;
    let domain = &ctx.view.tenant(spec.tenant)?.domain;
    let sent_by = routing::sent_by(ctx.view, &spec.flow);
    let dialog = DialogId::from(ctx.generate_leg_id());
    let request = RequestBuilder::new(Method::Message, &spec.contact).via(
        to_sip(spec.flow.transport).name(),
        &sent_by,
        &dialog.branch(1, ""),
    );
    let request = spec.path.iter().fold(request, |request, hop| request.header(Header::Route, hop));
    let from = format!("<sip:{}@{domain}>;tag={}", text.from, text.id);
    request
        .max_forwards(70)
        .dialog_headers(&from, &format!("<sip:{}@{domain}>", text.to), &format!("{dialog}@{domain}"), 1)
        .header(Header::UserAgent, product)
        .body(&text.kind, text.body.clone().into_bytes())
        .build()
        .ok()
}
