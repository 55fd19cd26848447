//! Sample audio, put together from the built-in prompts: two voicemails for the demo's user, and a recorded call.

use anyhow::Context;
use tandem_media::audio::{decode_wav, encode_wav};
use tandem_media::band::Band;
use tandem_media::g711::Law;
use tandem_state::config::{ConfigChange, Recording, VoicemailMessage};
use tandem_state::phones::EndpointRole;
use tandem_state::{CallDirection, Cdr, ClusterTime, Command, FileHash, Party};

use super::calls::CallMaker;
use super::past_node::PastNode;
use crate::demo::voice_phone::{COLLEAGUE, GUEST, VOICE};

const TENANT: &str = "acme";
const SAMPLES_PER_S: usize = 8_000;
const MINUTE_MS: u64 = 60_000;

const CALL_FROM: &[u8] = include_bytes!("../../../crates/prompts/en/call-from.wav");
const PLEASE_HOLD: &[u8] = include_bytes!("../../../crates/prompts/en/please-hold.wav");
const ZERO: &[u8] = include_bytes!("../../../crates/prompts/en/say-0.wav");
const SEVEN: &[u8] = include_bytes!("../../../crates/prompts/en/say-7.wav");
const NINE: &[u8] = include_bytes!("../../../crates/prompts/en/say-9.wav");
/// The outside caller, and a message that reads out this number.
const CALLER: &str = "+447700900970";
const CALL_ME: [&[u8]; 12] = [CALL_FROM, ZERO, SEVEN, SEVEN, ZERO, ZERO, NINE, ZERO, ZERO, NINE, SEVEN, ZERO];

/// Calls with their audio, in mu-law.
pub(super) struct Messages {
    voicemails: Vec<(Cdr, Vec<u8>)>,
    /// Its audio has two channels.
    recording: (Cdr, Vec<u8>),
}

impl Messages {
    /// Makes calls that took place in the hours before `now`.
    pub(super) fn new(maker: &mut CallMaker<'_>, now: ClusterTime) -> anyhow::Result<Messages> {
        let (greeting, call_me) = (mu_law(&[VOICE])?, mu_law(&CALL_ME)?);
        let (caller_side, agent_side) = conversation(&call_me, &mu_law(&[PLEASE_HOLD])?);
        let stereo: Vec<u8> =
            caller_side.iter().zip(agent_side).flat_map(|(left, right)| [*left, right]).collect();
        let ago = |minutes: u64| ClusterTime(now.0 - minutes * MINUTE_MS);
        let voicemails = vec![
            (in_mailbox(answered(maker, (COLLEAGUE, GUEST), ago(25), greeting.len())?), greeting),
            (in_mailbox(answered(maker, (CALLER, GUEST), ago(190), call_me.len())?), call_me),
        ];
        let recorded = answered(maker, (CALLER, "105"), ago(140), caller_side.len())?;
        Ok(Messages { voicemails, recording: (recorded, stereo) })
    }

    pub(super) fn cdrs(&self) -> Vec<Cdr> {
        self.voicemails.iter().chain([&self.recording]).map(|(cdr, _)| cdr.clone()).collect()
    }

    /// Stores the audio files, and the voicemails and the recording that refer to them.
    pub(super) async fn store(&self, node: &PastNode) -> anyhow::Result<()> {
        let mut changes = Vec::new();
        for (cdr, audio) in &self.voicemails {
            let file = node.cluster.store_file(encode_wav(audio, Band::Narrow, 1)).await?;
            changes.push(ConfigChange::put(TENANT, voicemail(cdr, file)));
        }
        let (cdr, audio) = &self.recording;
        let file = node.cluster.store_file(encode_wav(audio, Band::Narrow, 2)).await?;
        changes.push(ConfigChange::put(TENANT, recording(cdr, file)));
        node.commit(node.principal(), Command::Configure { changes }).await
    }
}

fn mu_law(prompts: &[&[u8]]) -> anyhow::Result<Vec<u8>> {
    let mut audio = Vec::new();
    for prompt in prompts {
        let samples = decode_wav(prompt).context("invalid built-in prompt")?;
        audio.extend(samples.into_iter().map(|sample| Law::Mu.encode(sample)));
    }
    Ok(audio)
}

/// Two channels of equal length, on which `first` and `second` speak in turn.
fn conversation(first: &[u8], second: &[u8]) -> (Vec<u8>, Vec<u8>) {
    let silence = |length: usize| vec![Law::Mu.encode(0); length];
    ([first.to_vec(), silence(second.len())].concat(), [silence(first.len()), second.to_vec()].concat())
}

/// A call to an extension that lasts as long as `samples` of audio.
fn answered(
    maker: &mut CallMaker<'_>,
    (from, to): (&str, &str),
    start: ClusterTime,
    samples: usize,
) -> anyhow::Result<Cdr> {
    let view = maker.view;
    let (tenant, _) = view.tenant_by_name(TENANT).context("the example tenant is missing")?;
    let party = |number: &str| {
        let name = view.extension(tenant, number).map_or("Nora Webb (sample)", |one| one.name.as_str());
        Party { number: number.to_owned(), name: name.to_owned() }
    };
    let direction = if from == CALLER { CallDirection::Inbound } else { CallDirection::Internal };
    let mut cdr = maker.unanswered(tenant, direction, (party(from), party(to)), start);
    maker.answer(&mut cdr, u32::try_from(samples.div_ceil(SAMPLES_PER_S))?);
    Ok(cdr)
}

/// Removes the callee's phone and its audio, because a mailbox has answered.
fn in_mailbox(mut cdr: Cdr) -> Cdr {
    cdr.endpoints.retain(|endpoint| endpoint.role == EndpointRole::Caller);
    cdr.faults.retain(|fault| !fault.is_callee);
    if let Some(quality) = &mut cdr.quality {
        (quality.callee_packets, quality.from_callee, quality.callee_xr) = (0, None, None);
    }
    cdr
}

fn voicemail(cdr: &Cdr, file: FileHash) -> VoicemailMessage {
    VoicemailMessage {
        id: VoicemailMessage::id_of(cdr.start, cdr.call, 0),
        extension: cdr.to.number.clone(),
        from: cdr.from.number.clone(),
        name: cdr.from.name.clone(),
        time: cdr.start,
        seconds: cdr.billed_s,
        sound: file,
        call: cdr.call,
        ..VoicemailMessage::default()
    }
}

fn recording(cdr: &Cdr, file: FileHash) -> Recording {
    Recording {
        id: VoicemailMessage::id_of(cdr.start, cdr.call, 0),
        call: cdr.call,
        interaction: cdr.interaction,
        start: cdr.start,
        seconds: cdr.billed_s,
        sound: file,
        parties: vec![cdr.from.clone(), cdr.to.clone()],
        queue: "support".to_owned(),
        participants: Vec::new(),
    }
}
