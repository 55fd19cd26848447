//! Queues chat messages for the members' phones, which receive them as SIP MESSAGE.

use tandem_encoding::Record;

use super::{ConversationKey, NewMessage};
use crate::apply::ApplyStep;
use crate::bounds::{INSTANT_MESSAGE_BYTES_MAX, INSTANT_MESSAGES_MAX, excerpt, invalid, truncate};
use crate::commerce::Commerce;
use crate::config::{Common, InstantMessage, Kind, Reference, Resource as _};
use crate::ids::TenantId;
use crate::outcome::Refusal;
use crate::registrations::Registrations;
use crate::shares::{Share, TenantShares, note_hit};

/// The messages that wait for one extension's phones. Older ones are then only in the chat.
const WAITING_MAX: usize = 100;
/// The messages of all tenants beyond which only extensions with a registered phone get more. People who only use the
/// console never empty their queues, and must not stop the delivery to other tenants' phones.
const OFFLINE_MAX: usize = INSTANT_MESSAGES_MAX / 10 * 9;
const PLAIN_TEXT: &str = "text/plain";

/// The body of a SIP MESSAGE.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct PhoneBody {
    #[n(1)]
    pub content_type: String,
    #[n(2)]
    pub body: String,
}

impl Common {
    /// The messages that no phone of an extension has accepted yet, oldest first.
    pub fn waiting_for_phones(&self, tenant: TenantId, number: &str) -> Vec<&InstantMessage> {
        let own = Reference { kind: Kind::Extension, key: number.to_owned() };
        let texts = self.referring_to(tenant, &own).filter(|by| by.kind == Kind::InstantMessage);
        let texts = texts.filter_map(|by| self.find::<InstantMessage>(tenant, &by.key));
        texts.filter(|text| text.to == number).collect()
    }
}

/// `seq` is the message's sequence number in the archive, which makes the IDs unique.
pub(super) fn queue_for_phones(
    common: &mut Common,
    commerce: &Commerce,
    registrations: &Registrations,
    new: &NewMessage<'_>,
    members: &[String],
    seq: u64,
    step: &mut ApplyStep<'_>,
) {
    let Some((from, PhoneBody { content_type, body })) = phone_form(common, new) else { return };
    let is_direct = matches!(new.conversation, ConversationKey::Direct(..));
    let is_to_self = is_direct && members.len() == 1;
    let (now, mut is_within_share) = (step.now, true);
    for (index, to) in members.iter().enumerate().filter(|(_, to)| is_to_self || *to != new.from) {
        let text = InstantMessage {
            id: format!("{:012x}{seq:012x}{index:04x}", now.0),
            from: from.clone(),
            to: to.clone(),
            time: now,
            kind: content_type.clone(),
            body: truncate(&body, INSTANT_MESSAGE_BYTES_MAX).to_owned(),
            relayed: !is_direct,
        };
        is_within_share &= queue_text(common, commerce, registrations, new.tenant, text);
    }
    if !is_within_share {
        note_hit(step, new.tenant, Share::InstantMessages);
    }
}

/// The sender that phones see and reply to, and the body. Phones get no copy of an outbound SMS.
fn phone_form(common: &Common, new: &NewMessage<'_>) -> Option<(String, PhoneBody)> {
    let plain = |body: String| PhoneBody { content_type: PLAIN_TEXT.to_owned(), body };
    match new.conversation {
        ConversationKey::Direct(..) => {
            Some((new.from.to_owned(), new.original.cloned().unwrap_or_else(|| plain(new.text.to_owned()))))
        }
        ConversationKey::Group(name) => {
            let sender = common.extension(new.tenant, new.from).map(|sender| sender.name.as_str());
            let sender = sender.filter(|name| !name.is_empty()).unwrap_or(new.from);
            Some((name.clone(), plain(format!("{sender}: {}", new.text))))
        }
        ConversationKey::Sms { remote, .. } => {
            new.is_inbound().then(|| (sip_user(remote), plain(new.text.to_owned())))
        }
    }
}

/// Queues a notification, unless that would displace a message.
pub(super) fn relay_to_phones(
    common: &mut Common,
    commerce: &Commerce,
    registrations: &Registrations,
    tenant: TenantId,
    text: &InstantMessage,
) -> Result<(), Refusal> {
    text.check().map_err(|error| invalid(error.field, error.why))?;
    if let Some(missing) = text.refers_to().iter().find(|party| !common.has(tenant, party)) {
        return Err(Refusal::NoExtension(excerpt(&missing.key)));
    }
    if common.waiting_for_phones(tenant, &text.to).len() < WAITING_MAX {
        queue_text(common, commerce, registrations, tenant, text.clone());
    }
    Ok(())
}

/// Returns false if the tenant's share has no room for the message.
fn queue_text(
    common: &mut Common,
    commerce: &Commerce,
    registrations: &Registrations,
    tenant: TenantId,
    text: InstantMessage,
) -> bool {
    let waiting = common.waiting_for_phones(tenant, &text.to);
    let displaced = waiting.first().filter(|_| waiting.len() >= WAITING_MAX).map(|oldest| oldest.id.clone());
    let is_registered = registrations.bindings_of(tenant, &text.to).next().is_some();
    let limit = if is_registered { INSTANT_MESSAGES_MAX } else { OFFLINE_MAX };
    // People who only use the console must not stop the delivery to their own tenant's phones either.
    let own = common.index().usage.of(tenant, Share::InstantMessages);
    let own = if is_registered { own } else { own + own / 9 };
    let has_room = TenantShares::of(common, commerce, tenant).check(Share::InstantMessages, own, 0).is_ok();
    if let Some(id) = displaced {
        common.take_resource::<InstantMessage>(tenant, &id);
    } else if !has_room || common.config().texts.len() >= limit {
        return has_room;
    }
    common.put_resource(tenant, text);
    true
}

/// An SMS sender as the user part of a SIP URI. An alphanumeric sender can have any characters.
fn sip_user(remote: &str) -> String {
    remote.chars().map(|c| if c.is_ascii_alphanumeric() || c == '+' { c } else { '-' }).collect()
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::fixture::{bind, propose, run, started};

    #[test]
    fn messages_for_absent_phones_leave_room_for_registered_ones() {
        let (mut state, acme) = (started(), TenantId(1));
        run(&mut state, propose(1, 90, bind("101", 1)));
        let unread = Arc::new(InstantMessage::default());
        for id in 0..OFFLINE_MAX {
            state.common.edit().0.texts.insert((TenantId(2), id.to_string()), Arc::clone(&unread));
        }
        for to in ["101", "102"] {
            let text =
                InstantMessage { id: to.into(), to: to.into(), relayed: true, ..InstantMessage::default() };
            queue_text(&mut state.common, &state.commerce, &state.registrations, acme, text);
        }
        assert_eq!(["101", "102"].map(|to| state.waiting_for_phones(acme, to).len()), [1, 0]);
    }
}
