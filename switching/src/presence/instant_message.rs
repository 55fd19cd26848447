//! Delivers stored instant messages to phones with SIP MESSAGE (RFC 3428).

use std::collections::BTreeSet;

use imbl::ordmap::DiffItem;
use tandem_sip::build::RequestBuilder;
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_state::config::{Kind, Reference, Rows, Text};
use tandem_state::{Binding, State, TenantId};

use crate::context::Known;
use crate::endpoint::dialog::DialogId;
use crate::endpoint::transport::in_sip;
use crate::routing;

/// The extensions that have new messages.
pub fn addressees(before: &Rows<Text>, now: &Rows<Text>) -> BTreeSet<(TenantId, String)> {
    let new = before.diff(now).filter_map(|item| match item {
        DiffItem::Add((tenant, _), text) => Some((*tenant, text.to.clone())),
        DiffItem::Remove(..) | DiffItem::Update { .. } => None,
    });
    new.collect()
}

/// An extension's undelivered messages, oldest first.
pub fn waiting<'a>(state: &'a State, tenant: TenantId, number: &str) -> Vec<&'a Text> {
    let own = Reference { kind: Kind::Extension, key: number.to_owned() };
    let texts = state.referring_to(tenant, &own).filter(|by| by.kind == Kind::Text);
    let texts = texts.filter_map(|by| state.find::<Text>(tenant, &by.key));
    texts.filter(|text| text.to == number).collect()
}

/// Builds the MESSAGE for a phone. The From tag is the message ID, so the response identifies the message.
pub fn to_phone(known: &Known<'_>, text: &Text, binding: &Binding, product: &str) -> Option<Message> {
    let spec = &binding.spec;
    let domain = &known.view.tenant(spec.tenant)?.domain;
    let sent_by = routing::sent_by(known.view, &spec.flow);
    let dialog = DialogId::from(known.draw_leg());
    let request = RequestBuilder::new(Method::Message, &spec.contact).via(
        in_sip(spec.flow.transport).name(),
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
