//! Decodes audio files with `symphonia`. That library has no Opus decoder, so libopus decodes the voice messages that
//! phones save as OGG.

use std::io::{Cursor, ErrorKind};

use symphonia::core::codecs::audio::well_known::CODEC_ID_OPUS;
use symphonia::core::codecs::audio::{AudioCodecParameters, AudioDecoder, AudioDecoderOptions};
use symphonia::core::errors::Error;
use symphonia::core::formats::probe::Hint;
use symphonia::core::formats::{FormatOptions, FormatReader, TrackType};
use symphonia::core::io::{MediaSourceStream, MediaSourceStreamOptions};
use symphonia::core::meta::MetadataOptions;
use symphonia::core::packet::Packet;

use super::FileError;
use super::mono::Mono;

const OPUS_RATE: u32 = 16_000;
/// The samples of the longest Opus packet, 120 ms.
const OPUS_SAMPLES_MAX: usize = 1_920;

/// Decodes the file's first audio track. Like a player, it skips a few bad packets, such as the first of a cut MP3.
pub(super) fn decode(file: &[u8], mono: &mut Mono) -> Result<(), FileError> {
    let mut reader = open(file)?;
    let track = reader.default_track(TrackType::Audio).ok_or(FileError::Unsupported)?;
    let codec = track.codec_params.as_ref().and_then(|codec| codec.audio());
    let (track, mut decoder) = (track.id, codec.and_then(Decoder::new).ok_or(FileError::Unsupported)?);
    let (mut samples, mut packets, mut bad) = (Vec::new(), 0_u64, 0_u64);
    while let Some(packet) = next_packet(reader.as_mut(), track)? {
        packets += 1;
        match decoder.decode(&packet, &mut samples) {
            Some((rate, channels)) => mono.push(rate, channels, &samples)?,
            None => bad += 1,
        }
    }
    if bad * 10 > packets { Err(FileError::DamagedAudio) } else { Ok(()) }
}

fn open(file: &[u8]) -> Result<Box<dyn FormatReader + '_>, FileError> {
    let source = MediaSourceStream::new(Box::new(Cursor::new(file)), MediaSourceStreamOptions::default());
    let probe = symphonia::default::get_probe();
    let reader = probe.probe(&Hint::new(), source, FormatOptions::default(), MetadataOptions::default());
    reader.map_err(|error| match error {
        Error::DecodeError(_) => FileError::DamagedAudio,
        _ => FileError::Unsupported,
    })
}

fn next_packet(reader: &mut (dyn FormatReader + '_), track: u32) -> Result<Option<Packet>, FileError> {
    loop {
        match reader.next_packet() {
            Ok(Some(packet)) if packet.track_id != track => {}
            Ok(packet) => return Ok(packet),
            // A recorder that writes a stream declares more than the file holds.
            Err(Error::IoError(error)) if error.kind() == ErrorKind::UnexpectedEof => return Ok(None),
            Err(_) => return Err(FileError::DamagedAudio),
        }
    }
}

enum Decoder {
    Symphonia(Box<dyn AudioDecoder>),
    Opus(opus::Decoder),
}

impl Decoder {
    fn new(codec: &AudioCodecParameters) -> Option<Decoder> {
        if codec.codec == CODEC_ID_OPUS {
            return opus::Decoder::new(OPUS_RATE, opus::Channels::Mono).ok().map(Decoder::Opus);
        }
        let decoder =
            symphonia::default::get_codecs().make_audio_decoder(codec, &AudioDecoderOptions::default());
        decoder.ok().map(Decoder::Symphonia)
    }

    /// Replaces `samples` with those of the packet, interleaved. Returns their rate and their number of channels.
    fn decode(&mut self, packet: &Packet, samples: &mut Vec<f32>) -> Option<(u32, usize)> {
        match self {
            Decoder::Symphonia(decoder) => {
                let audio = decoder.decode(packet).ok()?;
                audio.copy_to_vec_interleaved(samples);
                Some((audio.spec().rate(), audio.num_planes()))
            }
            Decoder::Opus(decoder) => {
                samples.resize(OPUS_SAMPLES_MAX, 0.0);
                let length = decoder.decode_float(&packet.data, samples, false).ok()?;
                samples.truncate(length);
                Some((OPUS_RATE, 1))
            }
        }
    }
}
