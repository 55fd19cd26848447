//! Delivers stored instant messages to phones with SIP MESSAGE (RFC 3428).

use std::collections::BTreeMap;

use imbl::ordmap::DiffItem;
use tandem_sip::build::RequestBuilder;
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::name_addr::NameAddr;
use tandem_state::config::{InstantMessage, Rows};
use tandem_state::{Binding, ClusterTime, State, TenantId};

use crate::context::NodeContext;
use crate::endpoint::dialog::DialogId;
use crate::endpoint::transport::to_sip;
use crate::presence::message_body::{Content, is_cpim};
use crate::routing;

/// The longest time for which a MESSAGE waits for its response (Timer F).
const TRANSACTION_MS: u64 = 32_000;
/// An undelivered message is kept for a week.
const RETENTION_MS: u64 = 7 * 24 * 3_600_000;
/// A typing notification is outdated after a minute.
const TYPING_RETENTION_MS: u64 = 60_000;

/// The messages to send after a change. An extension's phones get one at a time, so that they arrive in order (RFC 3428
/// section 8). The oldest is sent when it is new, when its predecessor is gone, or again when another queues behind it
/// after its transaction has ended.
pub fn due<'a>(state: &'a State, before: &Rows<InstantMessage>) -> Vec<(TenantId, &'a InstantMessage)> {
    let mut has_advanced: BTreeMap<(TenantId, String), bool> = BTreeMap::new();
    for item in before.diff(&state.config().texts) {
        let (tenant, to, is_removed) = match item {
            DiffItem::Add((tenant, _), text) => (*tenant, text.to.clone(), false),
            DiffItem::Remove((tenant, _), text) => (*tenant, text.to.clone(), true),
            DiffItem::Update { .. } => continue,
        };
        *has_advanced.entry((tenant, to)).or_default() |= is_removed;
    }
    let oldest_if_due = |((tenant, to), has_advanced): ((TenantId, String), bool)| {
        let oldest = *state.waiting_for_phones(tenant, &to).first()?;
        let is_new = !before.contains_key(&(tenant, oldest.id.clone()));
        (has_advanced || is_new || state.time.since_ms(oldest.time) > TRANSACTION_MS)
            .then_some((tenant, oldest))
    };
    has_advanced.into_iter().filter_map(oldest_if_due).collect()
}

/// An extension's undelivered messages, oldest first.
pub fn undelivered<'a>(state: &'a State, tenant: TenantId, number: &str) -> Vec<&'a InstantMessage> {
    state.waiting_for_phones(tenant, number)
}

pub fn is_expired(text: &InstantMessage, now: ClusterTime) -> bool {
    let age_ms = now.since_ms(text.time);
    age_ms > RETENTION_MS
        || (age_ms > TYPING_RETENTION_MS && Content::of(&text.kind, &text.body) == Content::Typing)
}

/// The stored message that a response concerns.
pub fn answered(state: &State, response: &Message) -> Option<(TenantId, String)> {
    let from = NameAddr::parse(response.header(Header::From)?).ok()?;
    let (_, domain) = response.header(Header::CallId)?.rsplit_once('@')?;
    let (tenant, _) = state.tenant_by_domain(domain)?;
    Some((tenant, state.find::<InstantMessage>(tenant, from.tag()?)?.id.clone()))
}

/// The content type and body for a phone. Most phones refuse CPIM, so only Linphone receives chat text in it.
fn body_for<'a>(text: &'a InstantMessage, user_agent: &str) -> (&'a str, &'a str) {
    match Content::of(&text.kind, &text.body) {
        Content::Text(plain)
            if is_cpim(&text.kind) && !user_agent.to_ascii_lowercase().contains("linphone") =>
        {
            ("text/plain", plain)
        }
        _ => (&text.kind, &text.body),
    }
}

/// Builds the MESSAGE for a phone. The From tag is the message ID and the Call-ID ends with the tenant's domain,
/// so the response identifies the message.
pub fn build_message(
    ctx: &NodeContext<'_>,
    text: &InstantMessage,
    (binding, flow): (&Binding, &tandem_state::Flow),
    product: &str,
) -> Option<Message> {
    let spec = &binding.spec;
    let domain = &ctx.view.tenant(spec.tenant)?.domain;
    let sent_by = routing::sent_by(ctx.view, flow);
    let dialog = DialogId::from(ctx.generate_leg_id());
    let request = RequestBuilder::new(Method::Message, &spec.contact).via(
        to_sip(spec.flow.transport).name(),
        &sent_by,
        &dialog.branch(1, ""),
    );
    let request = spec.path.iter().fold(request, |request, hop| request.header(Header::Route, hop));
    let from = format!("<sip:{}@{domain}>;tag={}", text.from, text.id);
    let (content_type, body) = body_for(text, &spec.user_agent);
    request
        .max_forwards(70)
        .dialog_headers(&from, &format!("<sip:{}@{domain}>", text.to), &format!("{dialog}@{domain}"), 1)
        .header(Header::UserAgent, product)
        .body(content_type, body.as_bytes().to_vec())
        .build()
        .ok()
}

#[cfg(test)]
mod tests {
    use tandem_state::Command;
    use tandem_state::config::ConfigChange;

    use super::*;
    use crate::fixture;

    fn text(kind: &str, body: &str) -> InstantMessage {
        InstantMessage { kind: kind.into(), body: body.into(), ..InstantMessage::default() }
    }

    #[test]
    fn an_extensions_messages_are_sent_one_at_a_time() {
        let mut state = fixture::state();
        let mut step = |stamp, change| {
            let before = state.config().texts.clone();
            fixture::apply(&mut state, stamp, Command::Configure { changes: vec![change] });
            due(&state, &before).into_iter().map(|(_, text)| text.id.clone()).collect::<Vec<_>>().concat()
        };
        let put = |id: &str| {
            let (id, from, to) = (id.into(), "101".into(), "102".into());
            let time = ClusterTime(2_000);
            ConfigChange::put("acme", InstantMessage { id, from, to, time, ..InstantMessage::default() })
        };
        assert_eq!(step(2_000, put("a")), "a");
        assert_eq!(step(2_000, put("b")), "");
        assert_eq!(step(2_000, ConfigChange::remove::<InstantMessage>("acme", "a")), "b");
        assert_eq!(step(2_001 + TRANSACTION_MS, put("c")), "b");
    }

    #[test]
    fn only_linphone_receives_cpim() {
        let cpim =
            text("message/cpim", "From: <sip:101@acme.example>\r\n\r\nContent-Type: text/plain\r\n\r\nHi");
        assert_eq!(body_for(&cpim, "baresip v1.0.0"), ("text/plain", "Hi"));
        assert_eq!(body_for(&cpim, "LinphoneAndroid/5.2"), (cpim.kind.as_str(), cpim.body.as_str()));
    }

    #[test]
    fn a_typing_notification_expires_long_before_a_message() {
        let an_hour = ClusterTime(3_600_000);
        assert!(is_expired(&text("application/im-iscomposing+xml", ""), an_hour));
        assert!(!is_expired(&text("text/plain", "Hi"), an_hour));
        assert!(is_expired(&text("text/plain", "Hi"), ClusterTime(RETENTION_MS + 1)));
    }
}
