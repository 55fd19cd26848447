//! Voicemail retrieval: lists a mailbox, and marks messages as heard or deletes them.

use tandem_state::config::{ConfigChange, Kind, Reference, VoicemailMessage};
use tandem_state::{Command, State, TenantId};

/// The IDs of an extension's messages: new ones first, and oldest first within each group.
pub(crate) fn messages_of(state: &State, tenant: TenantId, extension: &str) -> Vec<String> {
    let own = Reference { kind: Kind::Extension, key: extension.to_owned() };
    let messages = state.referring_to(tenant, &own).filter(|by| by.kind == Kind::VoicemailMessage);
    let messages = messages.filter_map(|by| state.find::<VoicemailMessage>(tenant, &by.key));
    // Faxes cannot be played.
    let messages = messages.filter(|message| message.pages == 0);
    let (heard, new): (Vec<&VoicemailMessage>, Vec<&VoicemailMessage>) =
        messages.partition(|message| message.heard);
    new.into_iter().chain(heard).map(|message| message.id.clone()).collect()
}

/// The command that marks a message as heard, or deletes it. `None` if there is nothing to change.
pub(crate) fn update_command(state: &State, tenant: TenantId, id: &str, is_deleted: bool) -> Option<Command> {
    let message =
        state.find::<VoicemailMessage>(tenant, id).filter(|message| is_deleted || !message.heard)?;
    // The caller may have heard silence, so the message stays new.
    if !is_deleted && state.object_stores.is_in_failing_store(&state.counterparts, message.sound) {
        return None;
    }
    let tenant = state.tenant(tenant)?.name.clone();
    let change = match is_deleted {
        true => ConfigChange::remove::<VoicemailMessage>(tenant, id),
        false => ConfigChange::put(tenant, VoicemailMessage { heard: true, ..message.clone() }),
    };
    Some(Command::Configure { changes: vec![change] })
}
