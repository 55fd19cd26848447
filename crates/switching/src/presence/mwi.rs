//! Unsolicited MWI (message waiting indication, RFC 3842). A phone gets its voicemail counts when they change and after
//! each registration, without subscribing. The next NOTIFY makes up for a lost one. For subscribed MWI, see
//! [`super::blf`].

use std::collections::BTreeSet;

use imbl::ordmap::DiffItem;
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_state::bundles::BundleTable;
use tandem_state::config::{Kind, Reference, Rows, SharedMailbox, VoicemailMessage as VoiceMessage};
use tandem_state::{Binding, State, TenantId};

use crate::presence::blf::bodies;
use crate::registrar::nat_keepalive;

/// The branch prefix, distinct from those of OPTIONS pings and legs.
const BRANCH_PREFIX: &str = "m";

/// Builds the NOTIFY. `None` if the binding's Contact is not valid in a request.
pub fn notify(state: &State, binding: &Binding, sent_by: &str, product: &str, token: u64) -> Option<Message> {
    let spec = &binding.spec;
    let domain = &state.tenant(spec.tenant)?.domain;
    let body = bodies::messages(state, spec.tenant, domain, &spec.number, &spec.number);
    nat_keepalive::request(Method::Notify, binding, sent_by, BRANCH_PREFIX, token)
        .header(Header::Contact, &format!("<sip:{sent_by}>"))
        .header(Header::Event, "message-summary")
        .header(Header::SubscriptionState, "terminated;reason=noresource")
        .header(Header::UserAgent, product)
        .body("application/simple-message-summary", body.into_bytes())
        .build()
        .ok()
}

/// Whether the extension has any voicemail, in its own mailbox or a shared one.
pub fn is_needed(state: &State, tenant: TenantId, extension: &str) -> bool {
    state.mailboxes_of(tenant, extension).any(|mailbox| {
        let own = Reference { kind: Kind::Extension, key: mailbox.to_owned() };
        state.referring_to(tenant, &own).any(|by| by.kind == Kind::VoicemailMessage)
            || state.bundles.of_mailbox(tenant, mailbox).next().is_some()
    })
}

/// The tables from which MWI is computed.
#[derive(Debug, Default)]
pub struct Mailboxes {
    messages: Rows<VoiceMessage>,
    shared: Rows<SharedMailbox>,
    bundles: BundleTable,
}

impl Mailboxes {
    pub fn of(state: &State) -> Mailboxes {
        Mailboxes {
            messages: state.config().messages.clone(),
            shared: state.config().mailboxes.clone(),
            bundles: state.bundles.all().clone(),
        }
    }

    pub fn is_current(&self, state: &State) -> bool {
        self.messages.ptr_eq(&state.config().messages)
            && self.shared.ptr_eq(&state.config().mailboxes)
            && self.bundles.ptr_eq(state.bundles.all())
    }

    /// The mailboxes whose messages or members have changed, and their present and former members.
    pub fn changed_since(&self, before: &Mailboxes) -> BTreeSet<(TenantId, String)> {
        let with_messages = before.messages.diff(&self.messages).map(|item| match item {
            DiffItem::Add(row, message)
            | DiffItem::Remove(row, message)
            | DiffItem::Update { new: (row, message), .. } => (row.0, message.extension.clone()),
        });
        let with_members = before.shared.diff(&self.shared).filter_map(|item| match item {
            DiffItem::Add(..) | DiffItem::Remove(..) => None,
            DiffItem::Update { old: (_, old), new: (row, new) } => {
                (old.members != new.members).then(|| row.clone())
            }
        });
        let with_bundles = before.bundles.diff(&self.bundles).filter_map(|item| match item {
            DiffItem::Add(key, one)
            | DiffItem::Remove(key, one)
            | DiffItem::Update { new: (key, one), .. } => Some((key.0, one.kind.mailbox()?.to_owned())),
        });
        let mut changed: BTreeSet<(TenantId, String)> =
            with_messages.chain(with_members).chain(with_bundles).collect();
        for row in changed.clone() {
            for shared in before.shared.get(&row).into_iter().chain(self.shared.get(&row)) {
                changed.extend(shared.members.iter().map(|member| (row.0, member.clone())));
            }
        }
        changed
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture;
    use std::sync::Arc;
    use tandem_state::config::Rows;
    use tandem_state::{ClusterTime, Revision};

    /// One message, and the shared mailbox 290 with one member.
    fn left(mailbox: &str, heard: bool, member: &str) -> Mailboxes {
        let message = VoiceMessage { extension: mailbox.into(), heard, ..VoiceMessage::default() };
        let shared = SharedMailbox { members: vec![member.into()], ..SharedMailbox::default() };
        Mailboxes {
            bundles: BundleTable::new(),
            messages: Rows::unit((TenantId(1), "1".to_owned()), Arc::new(message)),
            shared: Rows::unit((TenantId(1), "290".to_owned()), Arc::new(shared)),
        }
    }

    #[test]
    fn the_readers_of_a_mailbox_are_notified_when_its_messages_or_members_change() {
        let changed = |before: Mailboxes, now: Mailboxes| {
            now.changed_since(&before).into_iter().map(|(_, number)| number).collect::<Vec<String>>()
        };
        assert_eq!(changed(Mailboxes::default(), left("101", false, "102")), ["101"]);
        assert_eq!(changed(left("101", false, "102"), left("101", true, "102")), ["101"]);
        assert!(changed(left("101", true, "102"), left("101", true, "102")).is_empty());
        assert_eq!(changed(left("290", true, "102"), Mailboxes::default()), ["102", "290"]);
        assert_eq!(changed(left("290", true, "102"), left("290", true, "103")), ["102", "103", "290"]);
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
