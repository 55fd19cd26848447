//! Unsolicited MWI (message waiting indication, RFC 3842). A phone gets its voicemail counts when they change and after
//! each registration, without subscribing. The next NOTIFY makes up for a lost one. For subscribed MWI, see
//! [`super::blf`].

use std::collections::BTreeSet;

use imbl::ordmap::DiffItem;
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_state::config::{Kind, Reference, Rows, VoicemailMessage as VoiceMessage};
use tandem_state::{Binding, State, TenantId};

use crate::presence::blf::bodies;
use crate::registrar::nat_keepalive;

/// The branch prefix, distinct from those of OPTIONS pings and legs.
const BRANCH_PREFIX: &str = "m";

/// Builds the NOTIFY. `None` if the binding's Contact is not valid in a request.
pub fn notify(state: &State, binding: &Binding, sent_by: &str, product: &str, token: u64) -> Option<Message> {
    let spec = &binding.spec;
    let domain = &state.tenant(spec.tenant)?.domain;
    let body = bodies::messages(state, spec.tenant, domain, &spec.number);
    nat_keepalive::request(Method::Notify, binding, sent_by, BRANCH_PREFIX, token)
        .header(Header::Contact, &format!("<sip:{sent_by}>"))
        .header(Header::Event, "message-summary")
        .header(Header::SubscriptionState, "terminated;reason=noresource")
        .header(Header::UserAgent, product)
        .body("application/simple-message-summary", body.into_bytes())
        .build()
        .ok()
}

/// Whether the extension has any voicemail.
pub fn is_needed(state: &State, tenant: TenantId, extension: &str) -> bool {
    let own = Reference { kind: Kind::Extension, key: extension.to_owned() };
    state.referring_to(tenant, &own).any(|by| by.kind == Kind::VoicemailMessage)
}

/// The extensions whose voicemail messages have changed.
pub fn changed(before: &Rows<VoiceMessage>, now: &Rows<VoiceMessage>) -> BTreeSet<(TenantId, String)> {
    let owners = |((tenant, _), message): (&(TenantId, String), &std::sync::Arc<VoiceMessage>)| {
        (*tenant, message.extension.clone())
    };
    let items = before.diff(now).map(|item| match item {
        DiffItem::Add(row, message) | DiffItem::Remove(row, message) => owners((row, message)),
        DiffItem::Update { new: (row, message), .. } => owners((row, message)),
    });
    items.collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture;
    use std::sync::Arc;
    use tandem_state::config::Rows;
    use tandem_state::{ClusterTime, Revision};

    fn left(id: &str, extension: &str, heard: bool) -> Rows<VoiceMessage> {
        let message =
            VoiceMessage { id: id.into(), extension: extension.into(), heard, ..VoiceMessage::default() };
        [((TenantId(1), id.to_owned()), Arc::new(message))].into_iter().collect()
    }

    #[test]
    fn an_extension_whose_voicemail_changed_is_notified() {
        let none = Rows::new();
        let of = |number: &str| BTreeSet::from([(TenantId(1), number.to_owned())]);
        assert_eq!(changed(&none, &left("1", "101", false)), of("101"));
        assert_eq!(changed(&left("1", "101", false), &left("1", "101", true)), of("101"));
        assert_eq!(changed(&left("1", "102", true), &none), of("102"));
        assert_eq!(changed(&left("1", "102", true), &left("1", "102", true)), BTreeSet::new());
    }

    #[test]
    fn the_mwi_notify_has_the_message_counts() {
        let state = fixture::state();
        let binding = Binding { spec: fixture::binding(), revision: Revision(1), since: ClusterTime(1) };
        let notify = notify(&state, &binding, "sip.example:5060", "Tandem", 0xabc).unwrap();
        assert_eq!(notify.header(Header::Event), Some("message-summary"));
        let body = notify.body_text().unwrap();
        assert!(
            body.starts_with("Messages-Waiting: no\r\n") && body.ends_with("Voice-Message: 0/0\r\n"),
            "{body}"
        );
    }
}
