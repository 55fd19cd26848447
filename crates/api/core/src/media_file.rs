//! Checks the files that tenants upload, and converts audio to a form that calls can play.
//!
//! Calls read only simple WAV files. Every other format is decoded once, here, so that no decoder runs near a call.

mod decode;
pub mod document;
mod gsm;
mod mono;
pub mod references;

use tandem_media::audio;
use tandem_state::bounds::FILE_MAX;

use self::mono::{Mix, Mono};

/// The most bytes of an uploaded audio file: twelve minutes of CD audio.
pub const UPLOAD_MAX: u64 = 128 * 1024 * 1024;
/// The longest audio. A converted file then stays below [`FILE_MAX`].
pub(crate) const MINUTES_MAX: usize = 15;

/// The magic numbers of TIFF, JPEG and PNG.
const IMAGE_MAGIC: [&[u8]; 4] = [b"II*\0", b"MM\0*", b"\xff\xd8\xff", b"\x89PNG"];

/// The reason why a file is refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum FileError {
    /// The file is larger than [`UPLOAD_MAX`].
    #[error(
        "the file exceeds the limit of 128 MiB, which is 12 minutes of CD audio; shorten it, or save it as MP3"
    )]
    TooLarge,
    /// The audio is too long to convert.
    #[error("the audio exceeds the limit of {MINUTES_MAX} minutes; shorten it")]
    TooLong,
    /// The file has no supported format.
    #[error("unsupported file format: a prompt is a WAV, MP3, M4A, OGG or FLAC file, and a fax is a PDF")]
    Unsupported,
    /// The file is a picture.
    #[error("the file is an image, but a fax is a PDF; print or export the image to PDF")]
    Image,
    /// The audio is empty, or cannot be decoded.
    #[error("the audio file is empty or damaged; export it again")]
    DamagedAudio,
    /// The PDF is larger than a stored file can be.
    #[error("the PDF exceeds the limit of 32 MiB; split it, or scan it at a lower resolution")]
    DocumentTooLarge,
    /// The PDF is encrypted.
    #[error("the PDF needs a password; save a copy without one")]
    Password,
    /// The PDF cannot be parsed.
    #[error("the PDF is damaged or incomplete; export it again")]
    DamagedDocument,
    /// The PDF has this many pages.
    #[error("the PDF has {0} pages, but a fax has at most 200 pages; split it")]
    TooManyPages(u32),
}

/// Whether a file is a PDF, given its first bytes.
pub fn is_document(file: &[u8]) -> bool {
    file.starts_with(b"%PDF-")
}

/// Whether the cluster can store a file of this size.
pub fn is_storable(file: &[u8]) -> bool {
    u64::try_from(file.len()).is_ok_and(|length| length <= FILE_MAX)
}

/// The file to store for an upload. A PDF, and a WAV file that calls can play, stay as they are. Other audio becomes a
/// mono WAV file. This can take seconds, so run it on the blocking pool.
pub fn prepare(file: Vec<u8>) -> Result<Vec<u8>, FileError> {
    if is_document(&file) {
        return if is_storable(&file) { Ok(file) } else { Err(FileError::DocumentTooLarge) };
    }
    if IMAGE_MAGIC.iter().any(|magic| file.starts_with(magic)) {
        return Err(FileError::Image);
    }
    let samples =
        is_storable(&file).then(|| audio::decode_wav(&file).ok()).flatten().map(|heard| heard.len());
    if samples.is_some_and(|at_8_khz| at_8_khz > MINUTES_MAX * 60 * 8_000) {
        return Err(FileError::TooLong);
    }
    let is_playable = samples.is_some();
    match read(&file, Mix::AllChannels) {
        Ok(mono) if mono.has_cancelled() => {
            drop(mono);
            read(&file, Mix::FirstChannel)?.into_wav()
        }
        _ if is_playable => Ok(file),
        mono => mono?.into_wav(),
    }
}

fn read(file: &[u8], mix: Mix) -> Result<Mono, FileError> {
    let mut mono = Mono::new(mix);
    match gsm::Wav::parse(file) {
        Some(wav) => wav.decode(&mut mono)?,
        None => decode::decode(file, &mut mono)?,
    }
    Ok(mono)
}

#[cfg(test)]
mod tests {
    use super::*;

    const PCM: u16 = 1;
    const FLOAT: u16 = 3;

    fn wav(tag: u16, bits: u16, (rate, channels): (u32, u16), data: &[u8]) -> Vec<u8> {
        let (length, block) = (u32::try_from(data.len()).unwrap(), channels * bits / 8);
        let mut file = b"RIFF".to_vec();
        file.extend((length + 36).to_le_bytes());
        file.extend(b"WAVEfmt \x10\0\0\0");
        file.extend([tag, channels].map(u16::to_le_bytes).concat());
        file.extend([rate, rate * u32::from(block)].map(u32::to_le_bytes).concat());
        file.extend([block, bits].map(u16::to_le_bytes).concat());
        file.extend(b"data");
        file.extend(length.to_le_bytes());
        file.extend(data);
        file
    }

    /// 800 Hz at a quarter of full scale.
    fn tone(rate: u32, ms: u32) -> impl Iterator<Item = f64> {
        let phase = move |at: u32| f64::from(at) * 800.0 / f64::from(rate) * std::f64::consts::TAU;
        (0..rate * ms / 1_000).map(move |at| phase(at).sin() / 4.0)
    }

    fn pcm_16(sample: f64) -> [u8; 2] {
        ((sample * 32_768.0) as i16).to_le_bytes()
    }

    /// Checks that callers hear [`tone`] for 500 ms. Lossy codecs add some silence.
    fn assert_tone(name: &str, file: Vec<u8>) {
        let heard = audio::decode_wav(&prepare(file).expect(name)).unwrap();
        assert!((3_700..4_800).contains(&heard.len()), "{name}: {} samples", heard.len());
        let middle = &heard[1_500..3_500];
        let periods = middle.windows(2).filter(|pair| pair[0] < 0 && pair[1] >= 0).count();
        let peak = *middle.iter().max().unwrap();
        assert!(periods.abs_diff(200) <= 2 && (6_000..11_000).contains(&peak), "{name}: {periods}, {peak}");
    }

    #[test]
    fn compressed_audio_is_converted() {
        assert_tone("MP3", include_bytes!("../../tests/data/tone.mp3").to_vec());
        assert_tone("AAC", include_bytes!("../../tests/data/tone.m4a").to_vec());
        assert_tone("Vorbis", include_bytes!("../../tests/data/tone.ogg").to_vec());
        assert_tone("Opus", include_bytes!("../../tests/data/tone.opus").to_vec());
        assert_tone("FLAC", include_bytes!("../../tests/data/tone.flac").to_vec());
        assert_tone("GSM", include_bytes!("../../tests/data/tone-gsm.wav").to_vec());
    }

    #[test]
    fn any_pcm_or_float_wav_is_converted() {
        let floats: Vec<u8> = tone(16_000, 500).flat_map(|one| (one as f32).to_le_bytes()).collect();
        assert_tone("float", wav(FLOAT, 32, (16_000, 1), &floats));
        let wide: Vec<u8> = tone(8_000, 500).flat_map(|one| ((one * 2e9) as i32).to_le_bytes()).collect();
        assert_tone("32 bits", wav(PCM, 32, (8_000, 1), &wide));
        for rate in [6_000, 96_000] {
            let data: Vec<u8> = tone(rate, 500).flat_map(pcm_16).collect();
            assert_tone(&format!("{rate} Hz"), wav(PCM, 16, (rate, 1), &data));
        }
    }

    #[test]
    fn converted_audio_keeps_6_khz() {
        let phase = |at: u32| f64::from(at) * 6_000.0 / 96_000.0 * std::f64::consts::TAU;
        let data: Vec<u8> = (0..48_000).flat_map(|at| pcm_16(phase(at).sin() / 4.0)).collect();
        let heard = audio::Audio::from_wav(&prepare(wav(PCM, 16, (96_000, 1), &data)).unwrap()).unwrap();
        let middle = &heard.samples[2_000..6_000];
        let periods = middle.windows(2).filter(|pair| pair[0] < 0 && pair[1] >= 0).count();
        assert!(periods.abs_diff(1_500) <= 2 && middle.iter().any(|sample| *sample > 7_000), "{periods}");
    }

    #[test]
    fn a_playable_wav_stays_as_it_is_unless_its_channels_cancel() {
        let stereo = |sign: f64| {
            let data: Vec<u8> = tone(8_000, 500).flat_map(|one| [one, sign * one]).flat_map(pcm_16).collect();
            wav(PCM, 16, (8_000, 2), &data)
        };
        assert_eq!(prepare(stereo(1.0)), Ok(stereo(1.0)));
        assert_tone("opposite phase", stereo(-1.0));
    }

    #[test]
    fn long_audio_is_resampled_without_seams() {
        let samples: Vec<f32> = tone(22_050, 25_000).map(|one| one as f32).collect();
        let mut mono = Mono::new(Mix::AllChannels);
        samples.chunks(1_152).try_for_each(|chunk| mono.push(22_050, 1, chunk)).unwrap();
        let scaled: Vec<f32> = samples.iter().map(|one| one * 32_768.0).collect();
        let whole = audio::resample(&scaled, 22_050, 16_000);
        let whole: Vec<u8> = whole.into_iter().flat_map(i16::to_le_bytes).collect();
        let file = mono.into_wav().unwrap();
        assert!((file.len() - 44).abs_diff(whole.len()) <= 2);
        assert!(file[44..].starts_with(&whole[..whole.len() - 2]));
    }

    #[test]
    fn a_refusal_names_its_cause() {
        assert_eq!(prepare(b"II*\0 a scan".to_vec()), Err(FileError::Image));
        assert_eq!(prepare(b"a letter".to_vec()), Err(FileError::Unsupported));
        let playable = wav(PCM, 16, (8_000, 1), &vec![0; (MINUTES_MAX * 60 + 1) * 16_000]);
        assert_eq!(prepare(playable).err(), Some(FileError::TooLong));
        let long = vec![0.0; MINUTES_MAX * 60 * 4_000 + 1];
        assert_eq!(Mono::new(Mix::AllChannels).push(4_000, 1, &long), Err(FileError::TooLong));
        assert_eq!(Mono::new(Mix::AllChannels).into_wav(), Err(FileError::DamagedAudio));
    }
}
