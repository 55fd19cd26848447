//! Decides what becomes of a finished voicemail message or call recording that would exceed a limit.

use tandem_state::config::StoredAudio;
use tandem_state::{Refusal, State, TenantId};

use super::recording::{is_outdated, store_command};

/// The handling of audio for which there is no room.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Overflow {
    /// It stays on disk until there is room. It is not proposed, because its idempotency key would keep the refusal.
    Wait,
    /// It has waited for too long to be stored, and is deleted.
    Discard,
}

/// `None` if the tenant's share and the cluster's limit have room for this audio.
pub fn overflow(state: &State, tenant: TenantId, metadata: &StoredAudio) -> Option<Overflow> {
    let (_, _, command) = store_command(state, tenant, metadata.clone())?;
    let refusal = state.check_changes(command.config_changes().iter()).err()?;
    let action = if is_outdated(state, metadata) { Overflow::Discard } else { Overflow::Wait };
    is_for_lack_of_room(&refusal).then_some(action)
}

/// Whether the command that stores audio was refused because its table is full.
pub fn is_for_lack_of_room(refusal: &Refusal) -> bool {
    matches!(refusal, Refusal::LimitReached { name, .. } if name != "idempotency_keys")
}

#[cfg(test)]
mod tests {
    use tandem_state::Command;
    use tandem_state::bounds::KEY_KEPT_MS;
    use tandem_state::config::{ConfigChange, Tenant, VoicemailMessage};

    use super::*;
    use crate::fixture;

    fn set_share(state: &mut State, messages: u32) {
        let shares = Some([("voicemail".to_owned(), messages)].into());
        let tenant = Tenant { shares, ..Tenant::clone(state.tenant(TenantId(1)).unwrap()) };
        fixture::apply(state, 1_000, Command::Configure { changes: vec![ConfigChange::tenant(tenant)] });
    }

    #[test]
    fn a_message_over_the_limit_waits_for_room_and_is_deleted_if_none_comes() {
        let mut state = fixture::state().at_version(5);
        let (id, extension) = ("1".to_owned(), "101".to_owned());
        let message = StoredAudio::Message(VoicemailMessage { id, extension, ..VoicemailMessage::default() });
        set_share(&mut state, 1);
        assert_eq!(overflow(&state, TenantId(1), &message), None);
        set_share(&mut state, 0);
        assert_eq!(overflow(&state, TenantId(1), &message), Some(Overflow::Wait));
        state.common.time = state.time.plus_ms(KEY_KEPT_MS);
        assert_eq!(overflow(&state, TenantId(1), &message), Some(Overflow::Discard));
    }
}
