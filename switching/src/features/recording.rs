//! Assembles voicemail messages and call recordings from the chunks that one or more nodes recorded, and builds the
//! command that stores them.

use std::collections::{BTreeMap, BTreeSet};

use tandem_media::audio::RATE;
use tandem_state::bounds::KEY_KEPT_MS;
use tandem_state::command::IdempotencyKey;
use tandem_state::config::{ConfigChange, Mail, Message, Taken};
use tandem_state::{CallEpoch, Command, Principal, State, TenantId};

/// The chunks of one recording, in order. A call that moves is recorded by each owner in turn.
pub type Pieces = BTreeMap<(CallEpoch, u32), Piece>;

/// One second of a recording, or the remainder at its end.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Piece {
    /// The metadata of the voicemail message or call recording, as far as it is known.
    pub taken: Taken,
    /// G.711 mu-law at 8 kHz, with the channels interleaved.
    pub sound: Vec<u8>,
}

/// Shorter recordings are discarded.
const SECONDS_MIN: u32 = 1;
/// The principal that stores recordings. It is the same on all nodes, so that an idempotency key applies across them.
const KEEPER: &str = "voicemail";

/// Joins the chunks into the final metadata and audio. Returns `None` if the recording is too short.
pub fn whole(pieces: Pieces) -> Option<(Taken, Vec<u8>)> {
    let owners: BTreeSet<CallEpoch> = pieces.keys().map(|(epoch, _)| *epoch).collect();
    let taken = pieces.values().next()?.taken.clone();
    let sound: Vec<u8> = pieces.into_values().flat_map(|piece| piece.sound).collect();
    let seconds = u32::try_from(sound.len()).unwrap_or(u32::MAX) / (RATE * u32::from(taken.channels()));
    let gaps = u32::try_from(owners.len() - 1).unwrap_or(u32::MAX);
    (seconds >= SECONDS_MIN).then(|| (taken.lasting(seconds, gaps), sound))
}

/// Whether the chunks of each call epoch have no gaps.
pub fn is_complete(pieces: &Pieces) -> bool {
    let mut next = BTreeMap::<CallEpoch, u32>::new();
    pieces.keys().all(|(epoch, number)| {
        let next = next.entry(*epoch).or_default();
        let is_next = number == next;
        *next += 1;
        is_next
    })
}

/// Whether the recording is too old to be stored automatically. Its idempotency key has expired, so a recording that
/// was deleted long ago would reappear.
pub fn is_outdated(state: &State, taken: &Taken) -> bool {
    state.time.since_ms(taken.said().1) >= KEY_KEPT_MS
}

/// Whether the recording's call has ended, so that no node will continue it.
pub fn is_left(state: &State, taken: &Taken) -> bool {
    !state.calls.active.contains_key(&taken.said().0)
}

/// The idempotent command that stores a recording once, however many nodes have it. For voicemail it also queues the
/// e-mail notification. `None` if the tenant no longer exists.
pub fn keep(state: &State, id: TenantId, taken: Taken) -> Option<(Principal, IdempotencyKey, Command)> {
    let tenant = state.tenant(id)?.name.clone();
    let key = IdempotencyKey { key: format!("message {tenant}/{}", taken.id()), body_hash: [0; 32] };
    let changes = match taken {
        Taken::Call(recording) => vec![ConfigChange::put(tenant, recording)],
        Taken::Message(message) => {
            let mail = mail_of(state, id, &message).map(|mail| ConfigChange::put(tenant.clone(), mail));
            [ConfigChange::put(tenant, message)].into_iter().chain(mail).collect()
        }
    };
    Some((Principal::Token(KEEPER.to_owned()), key, Command::Configure { changes }))
}

fn mail_of(state: &State, tenant: TenantId, message: &Message) -> Option<Mail> {
    let to = state.extension(tenant, &message.extension)?.email.clone();
    (!to.is_empty()).then(|| Mail { message: message.id.clone(), to })
}

#[cfg(test)]
mod tests {
    use super::*;
    use tandem_state::config::Recording;

    fn piece(octet: u8, length: usize) -> Piece {
        let message = Message { id: "1".into(), extension: "101".into(), ..Message::default() };
        Piece { taken: Taken::Message(message), sound: vec![octet; length] }
    }

    #[test]
    fn what_two_nodes_recorded_is_one_message_with_a_gap() {
        let at = |epoch, number| (CallEpoch(epoch), number);
        let pieces = [(at(2, 0), piece(3, 8_000)), (at(1, 1), piece(2, 8_000)), (at(1, 0), piece(1, 8_000))];
        let pieces: Pieces = pieces.into();
        assert!(is_complete(&pieces));
        assert!(!is_complete(&pieces.iter().skip(1).map(|(at, piece)| (*at, piece.clone())).collect()));
        let (taken, sound) = whole(pieces).unwrap();
        let Taken::Message(message) = taken else { panic!("{taken:?}") };
        assert_eq!((message.seconds, message.gaps), (3, 1));
        assert_eq!([sound[0], sound[8_000], sound[16_000]], [1, 2, 3]);
    }

    #[test]
    fn who_hangs_up_after_the_tone_leaves_no_message() {
        assert_eq!(whole([((CallEpoch(1), 0), piece(1, 7_999))].into()), None);
        assert_eq!(whole(Pieces::new()), None);
    }

    #[test]
    fn a_second_of_a_call_has_two_channels() {
        let taken = Taken::Call(Recording::default());
        let pieces: Pieces = [((CallEpoch(1), 0), Piece { taken, sound: vec![1; 32_000] })].into();
        let Some((Taken::Call(recording), _)) = whole(pieces) else { panic!("expected a call recording") };
        assert_eq!(recording.seconds, 2);
    }
}
