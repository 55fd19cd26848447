//! Finds the conversation that a SIP MESSAGE belongs to, and builds the command that stores it.

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::uri::Uri;
use tandem_state::bounds::INSTANT_MESSAGE_BYTES_MAX;
use tandem_state::config::{ConfigChange, InstantMessage};
use tandem_state::messaging::chat::{ChatAction, ConversationKey, PhoneBody, SendChat};
use tandem_state::messaging::legacy;
use tandem_state::{Command, State, TenantId, e164};

use crate::context::NodeContext;
use crate::presence::message_body::{Content, is_cpim};
use crate::routing;

/// The command for a MESSAGE from an extension, or the status that answers the request at once.
pub(super) fn command_for(
    ctx: &NodeContext<'_>,
    tenant: TenantId,
    from: &str,
    request: &Message,
) -> Result<Command, u16> {
    let to = Uri::parse(request.request_uri()).ok();
    let to = to.filter(|uri| routing::is_tenant_host(ctx.view, tenant, uri.host));
    let to = to.and_then(|uri| Some(uri.number()?.into_owned())).ok_or(404_u16)?;
    let conversation = conversation_with(ctx.view, tenant, from, &to).ok_or(404_u16)?;
    if request.body().len() > INSTANT_MESSAGE_BYTES_MAX {
        return Err(413);
    }
    let text = InstantMessage {
        id: format!("{:012x}{}", ctx.now.cluster.0, ctx.generate_leg_id()),
        from: from.to_owned(),
        to,
        time: ctx.now.cluster,
        kind: request.header(Header::ContentType).unwrap_or("text/plain").to_owned(),
        body: std::str::from_utf8(request.body()).map_err(|_| 415_u16)?.to_owned(),
        relayed: false,
    };
    if legacy::predates_chat(ctx.view) {
        let name = ctx.view.tenant(tenant).ok_or(404_u16)?.name.clone();
        return Ok(Command::Configure { changes: vec![ConfigChange::put(name, text)] });
    }
    action_for(ctx.view, tenant, conversation, &text).map(Command::from)
}

/// Only text becomes chat. Other content passes from phone to phone, and typing only to a phone that is registered.
fn action_for(
    state: &State,
    tenant: TenantId,
    conversation: ConversationKey,
    message: &InstantMessage,
) -> Result<ChatAction, u16> {
    let is_direct = matches!(conversation, ConversationKey::Direct(..));
    match Content::of(&message.kind, &message.body) {
        Content::Text(text) if text.trim().is_empty() => Err(200),
        Content::Text(text) => {
            let original = is_cpim(&message.kind)
                .then(|| PhoneBody { content_type: message.kind.clone(), body: message.body.clone() });
            let (from, text) = (message.from.clone(), text.to_owned());
            Ok(ChatAction::Send(SendChat { tenant, from, conversation, text, original }))
        }
        Content::Other if !is_direct => Err(415),
        Content::Typing | Content::Disposition if !is_direct => Err(200),
        Content::Typing if state.registrations.bindings_of(tenant, &message.to).next().is_none() => Err(200),
        Content::Typing | Content::Disposition | Content::Other => {
            Ok(ChatAction::Relay(tenant, message.clone()))
        }
    }
}

/// `to` is an extension, a group of which the sender is a member, or an outside number.
fn conversation_with(state: &State, tenant: TenantId, from: &str, to: &str) -> Option<ConversationKey> {
    let mut internal = [ConversationKey::direct(from, to), ConversationKey::Group(to.to_owned())].into_iter();
    internal.find(|key| state.is_chat_member(tenant, from, key)).or_else(|| sms_with(state, tenant, from, to))
}

/// A reply leaves from the DID that last exchanged a message with the number.
fn sms_with(state: &State, tenant: TenantId, from: &str, to: &str) -> Option<ConversationKey> {
    let number = e164(state.tenant(tenant)?.dial_rules.as_ref(), to);
    let dids = state.sms_numbers_of(tenant, from);
    let keys = dids.iter().map(|did| ConversationKey::sms(did, number.as_deref().unwrap_or(to)));
    let known = keys.filter_map(|key| Some((state.chat.conversation(tenant, &key)?.last_at, key))).max();
    known.map(|(_, key)| key).or_else(|| Some(ConversationKey::sms(dids.first()?, &number?)))
}

#[cfg(test)]
mod tests {
    use tandem_state::config::ChatGroup;

    use super::*;
    use crate::fixture::{self, Node, apply};

    const ACME: TenantId = TenantId(1);
    const TYPING: &str = "application/im-iscomposing+xml";

    fn state() -> State {
        let mut state = fixture::state();
        state.common.apply_version = 4;
        let group = |name: &str, member: &str| {
            let group = ChatGroup { name: name.into(), members: vec![member.into()], ..ChatGroup::default() };
            ConfigChange::put("acme", group)
        };
        apply(
            &mut state,
            2_000,
            Command::Configure { changes: vec![group("sales", "101"), group("board", "102")] },
        );
        state
    }

    fn command(state: &State, to: &str, content_type: &str, body: &str) -> Result<Command, u16> {
        let request = tandem_sip::build::RequestBuilder::new(
            tandem_sip::method::Method::Message,
            &format!("sip:{to}@acme.example"),
        )
        .via("UDP", "192.0.2.7:5060", "z9hG4bK1")
        .max_forwards(70)
        .dialog_headers("<sip:101@acme.example>;tag=1", "<sip:102@acme.example>", "one", 1)
        .body(content_type, body.as_bytes().to_vec())
        .build()
        .unwrap();
        command_for(&Node::default().context(state, 2_000), ACME, "101", &request)
    }

    fn sent(conversation: ConversationKey, text: &str) -> Result<Command, u16> {
        let (from, text) = ("101".to_owned(), text.to_owned());
        Ok(ChatAction::Send(SendChat { tenant: ACME, from, conversation, text, original: None }).into())
    }

    #[test]
    fn text_goes_to_an_extension_or_to_one_of_the_senders_groups() {
        let state = state();
        let send = |to| command(&state, to, "text/plain", "Hi");
        assert_eq!(send("102"), sent(ConversationKey::direct("101", "102"), "Hi"));
        assert_eq!(send("sales"), sent(ConversationKey::Group("sales".into()), "Hi"));
        for unknown in ["board", "999", "+447700900123"] {
            assert_eq!(send(unknown), Err(404), "{unknown}");
        }
        assert_eq!(command(&state, "102", "text/plain", &"x".repeat(2_049)), Err(413));
    }

    #[test]
    fn notifications_are_relayed_or_dropped_but_never_chat() {
        let state = state();
        assert_eq!(command(&state, "sales", TYPING, "<isComposing/>"), Err(200));
        assert_eq!(command(&state, "sales", "image/svg+xml", "<svg/>"), Err(415));
        let relayed = format!("{:?}", command(&state, "102", "message/imdn+xml", "<imdn/>"));
        assert!(relayed.contains("Relay(") && relayed.contains("<imdn/>"), "{relayed}");
    }

    #[test]
    fn a_cluster_that_is_being_upgraded_only_stores_the_message_for_the_phones() {
        let mut state = fixture::state();
        state.common.apply_version = 3;
        assert!(matches!(command(&state, "102", "text/plain", "Hi"), Ok(Command::Configure { .. })));
    }
}
