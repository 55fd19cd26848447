//! Assembles voicemail messages and call recordings from the chunks that one or more nodes recorded, and builds the
//! command that stores them.

use std::collections::{BTreeMap, BTreeSet};

use tandem_media::audio::{self, RATE, SECONDS_MAX};
use tandem_media::track::Track;
use tandem_state::bounds::{FILE_MAX, KEY_KEPT_MS};
use tandem_state::command::IdempotencyKey;
use tandem_state::config::{ConfigChange, StoredAudio};
use tandem_state::recordings::legacy;
use tandem_state::{CallEpoch, Command, Principal, State, TenantId};

/// The refusal of `*1` for an extension that cannot record.
pub(crate) const UNAVAILABLE: &str = "unavailable";

/// Whether `*1` is a code for this extension. Otherwise the other party gets the keys.
pub(super) fn has_code(view: &tandem_state::State, tenant: tandem_state::TenantId, extension: &str) -> bool {
    let mode = view.extension(tenant, extension).and_then(|own| own.record);
    view.recording_quota(tenant).is_some() && mode != Some(tandem_state::config::RecordingMode::Never)
}

/// The chunks of one recording, in order. A call that moves is recorded by each owner in turn.
pub type Chunks = BTreeMap<(CallEpoch, u32), Chunk>;

/// One second of a recording, or the remainder at its end.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Chunk {
    /// The metadata of the voicemail message or call recording, as far as it is known.
    pub metadata: StoredAudio,
    /// The audio.
    pub audio: Track,
}

/// Shorter messages and call recordings are discarded.
const SECONDS_MIN: u32 = 1;
/// The most audio in a stored file, in octets: an hour of one narrowband channel.
const OCTETS_MAX: usize = SECONDS_MAX * 8_000;
const _: () = assert!((OCTETS_MAX as u64) < FILE_MAX);
/// The principal that stores recordings. It is the same on all nodes, so that an idempotency key applies across them.
const PRINCIPAL: &str = "voicemail";

/// The metadata of a chunk that has just been recorded. For a conference, it lists who is in the room.
pub fn with_participants(state: &State, mut metadata: StoredAudio) -> StoredAudio {
    if !legacy::omits_participants(state)
        && let StoredAudio::Call(recording) = &mut metadata
        && let Some(call) = state.calls.active().get(&recording.call)
        && let Some(own) = &call.participant
    {
        let present = state.conferences.participants_of(&state.calls, call.tenant, &own.room);
        recording.participants =
            present.map(|(other, _)| state.calls.party_in_flow(other).number.clone()).collect();
    }
    metadata
}

/// The metadata of the first chunk, with the participants of all.
fn merged_metadata(chunks: &Chunks) -> Option<StoredAudio> {
    let mut metadata = chunks.values().next()?.metadata.clone();
    if let StoredAudio::Call(recording) = &mut metadata {
        let listed = chunks.values().flat_map(|chunk| match &chunk.metadata {
            StoredAudio::Call(own) => own.participants.as_slice(),
            StoredAudio::Message(_) | StoredAudio::Greeting(_) => &[],
        });
        recording.participants = BTreeSet::from_iter(listed).into_iter().cloned().collect();
    }
    Some(metadata)
}

/// Joins the chunks into the final metadata and a WAV file. Returns `None` if the recording is too short. A wideband
/// message of more than half an hour would not fit, and is stored in narrowband.
pub fn assemble(chunks: Chunks) -> Option<(StoredAudio, Vec<u8>)> {
    let owners: BTreeSet<CallEpoch> = chunks.keys().map(|(epoch, _)| *epoch).collect();
    let mut metadata = merged_metadata(&chunks)?;
    let track = Track::join(&chunks.into_values().map(|chunk| chunk.audio).collect::<Vec<Track>>());
    let channels = metadata.channels();
    let seconds = u32::try_from(track.narrow.len()).unwrap_or(u32::MAX) / (RATE * u32::from(channels));
    let (band, octets) = track.best(OCTETS_MAX);
    let file = audio::encode_wav(octets.get(..OCTETS_MAX).unwrap_or(octets), band, channels);
    let gaps = u32::try_from(owners.len() - 1).unwrap_or(u32::MAX);
    let mut is_kept = seconds >= SECONDS_MIN;
    if let StoredAudio::Greeting(greeting) = &mut metadata {
        greeting.file.bytes = u64::try_from(file.len()).unwrap_or(u64::MAX);
        // A name can be spoken in less than a second.
        is_kept = !track.narrow.is_empty();
    }
    is_kept.then(|| (metadata.with_duration(seconds, gaps), file))
}

/// Whether the chunks of each call epoch have no gaps.
pub fn is_complete(chunks: &Chunks) -> bool {
    let mut next = BTreeMap::<CallEpoch, u32>::new();
    chunks.keys().all(|(epoch, number)| {
        let next = next.entry(*epoch).or_default();
        let is_next = number == next;
        *next += 1;
        is_next
    })
}

/// Whether the recording is too old to be stored automatically. Its idempotency key has expired, so a recording that
/// was deleted long ago would reappear. The audio of survival mode is on one node only, and waits for a quorum however
/// long that takes.
pub fn is_outdated(state: &State, metadata: &StoredAudio) -> bool {
    let (call, start) = metadata.call_and_start();
    state.time.since_ms(start) >= KEY_KEPT_MS && !crate::survival::is_lone_call(call)
}

/// Whether the recording's call has ended, so that no node will continue it.
pub fn has_call_ended(state: &State, metadata: &StoredAudio) -> bool {
    !state.calls.active().contains_key(&metadata.call_and_start().0)
}

/// The idempotent command that stores a recording once, however many nodes have it. For voicemail it also queues the
/// e-mail notification. `None` if the tenant no longer exists.
pub fn store_command(
    state: &State,
    id: TenantId,
    metadata: StoredAudio,
) -> Option<(Principal, IdempotencyKey, Command)> {
    let tenant = state.tenant(id)?.name.clone();
    let key = IdempotencyKey { key: format!("message {tenant}/{}", metadata.id()), body_hash: [0; 32] };
    let changes = match metadata {
        StoredAudio::Call(recording) => vec![ConfigChange::put(tenant, recording)],
        StoredAudio::Greeting(greeting) => vec![ConfigChange::put(tenant, greeting.file)],
        StoredAudio::Message(message) => state.message_delivery(id, message),
    };
    Some((Principal::Token(PRINCIPAL.to_owned()), key, Command::Configure { changes }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use tandem_media::audio::Audio;
    use tandem_media::band::Band;
    use tandem_state::config::Recording;
    use tandem_state::config::VoicemailMessage;

    fn chunk(octet: u8, length: usize) -> Chunk {
        let message =
            VoicemailMessage { id: "1".into(), extension: "101".into(), ..VoicemailMessage::default() };
        Chunk { metadata: StoredAudio::Message(message), audio: Track::narrowband(vec![octet; length]) }
    }

    #[test]
    fn an_extension_that_is_never_recorded_has_no_recording_code() {
        use tandem_state::config::{Extension, RecordingMode, Tenant};
        let (mut state, acme) =
            (crate::fixture::state().at_version(tandem_state::tables::NEWEST_APPLY_VERSION), TenantId(1));
        let recording = serde_json::from_str("{}").unwrap();
        let tenant = Tenant { recording, ..state.tenant(acme).unwrap().clone() };
        let never =
            Extension { record: Some(RecordingMode::Never), ..state.extension(acme, "101").unwrap().clone() };
        let changes = vec![ConfigChange::tenant(tenant), ConfigChange::put("acme", never)];
        crate::fixture::apply(&mut state, 2_000, Command::Configure { changes });
        assert_eq!(["101", "102"].map(|number| has_code(&state, acme, number)), [false, true]);
    }

    #[test]
    fn a_conference_recording_lists_a_participant_who_was_there_for_one_chunk() {
        use tandem_state::{CallId, ClusterTime, LegId, NodeId, ParticipantRecord};
        let mut view = crate::fixture::state().at_version(5);
        let row = |id| (TenantId(1), "board".to_owned(), ClusterTime(0), CallId(id));
        let record = |view: &State| {
            let metadata = StoredAudio::Call(Recording { call: CallId(101), ..Recording::default() });
            Chunk { metadata: with_participants(view, metadata), audio: Track::narrowband(vec![1; 16_000]) }
        };
        let mut chunks = Vec::new();
        for id in [101, 102] {
            crate::fixture::add_call(&mut view, CallId(id), LegId(id), NodeId(1), CallEpoch(1));
            let mut call = view.calls.active().get(&CallId(id)).unwrap().clone();
            let (room, since) = ("board".to_owned(), ClusterTime(0));
            call.participant =
                Some(ParticipantRecord { room, since, is_moderator: false, muted: false, holds_lock: false });
            call.from.number = id.to_string();
            view.calls.edit().active.insert(CallId(id), call);
            view.conferences.edit().participants.insert(row(id), ());
            chunks.push(record(&view));
        }
        view.conferences.edit().participants.remove(&row(102));
        chunks.push(record(&view));
        let chunks = (0..).zip(chunks).map(|(number, chunk)| ((CallEpoch(1), number), chunk)).collect();
        let Some((StoredAudio::Call(recording), _)) = assemble(chunks) else { panic!("no recording") };
        assert_eq!(recording.participants, ["101", "102"]);
    }

    #[test]
    fn chunks_from_two_nodes_form_one_message_with_a_gap() {
        let at = |epoch, number| (CallEpoch(epoch), number);
        let chunks = [(at(2, 0), chunk(3, 8_000)), (at(1, 1), chunk(2, 8_000)), (at(1, 0), chunk(1, 8_000))];
        let chunks: Chunks = chunks.into();
        assert!(is_complete(&chunks));
        assert!(!is_complete(&chunks.iter().skip(1).map(|(at, chunk)| (*at, chunk.clone())).collect()));
        let (metadata, file) = assemble(chunks).unwrap();
        let audio = &file[file.len() - 24_000..];
        let StoredAudio::Message(message) = metadata else { panic!("{metadata:?}") };
        assert_eq!((message.seconds, message.gaps), (3, 1));
        assert_eq!([audio[0], audio[8_000], audio[16_000]], [1, 2, 3]);
    }

    #[test]
    fn a_wideband_message_that_a_node_continues_in_narrowband_keeps_its_length() {
        let mut first = chunk(1, 8_000);
        first.audio.wide = vec![1; 16_000];
        let (metadata, file) =
            assemble([((CallEpoch(1), 0), first), ((CallEpoch(2), 0), chunk(2, 8_000))].into()).unwrap();
        let StoredAudio::Message(message) = metadata else { panic!("{metadata:?}") };
        let Audio { band, samples } = Audio::from_wav(&file).unwrap();
        assert_eq!((message.seconds, band, samples.len()), (2, Band::Wide, 32_000));
        assert_eq!(audio::decode_wav(&file).unwrap().len(), 16_000, "as a node without wideband plays it");
    }

    #[test]
    fn a_caller_who_hangs_up_after_the_beep_leaves_no_message() {
        assert_eq!(assemble([((CallEpoch(1), 0), chunk(1, 7_999))].into()), None);
        assert_eq!(assemble(Chunks::new()), None);
    }

    #[test]
    fn a_greeting_of_less_than_a_second_is_kept() {
        use tandem_state::config::{Object, RecordedGreeting};
        let greeting =
            RecordedGreeting { id: "1".into(), call: tandem_state::CallId(1), file: Object::default() };
        let name = Chunk { metadata: StoredAudio::Greeting(greeting), ..chunk(1, 4_000) };
        let (_, file) = assemble([((CallEpoch(1), 0), name)].into()).unwrap();
        assert_eq!(audio::decode_wav(&file).unwrap().len(), 4_000);
    }

    #[test]
    fn a_call_recording_has_two_channels() {
        let metadata = StoredAudio::Call(Recording::default());
        let chunks: Chunks =
            [((CallEpoch(1), 0), Chunk { metadata, audio: Track::narrowband(vec![1; 32_000]) })].into();
        let Some((StoredAudio::Call(recording), _)) = assemble(chunks) else {
            panic!("expected a call recording")
        };
        assert_eq!(recording.seconds, 2);
    }
}
