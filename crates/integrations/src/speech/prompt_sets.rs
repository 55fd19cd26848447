//! The audio of the built-in prompts in each language. A prompt set is a ZIP archive with one audio file for each
//! prompt, whether it ships with Tandem or the provider uploads it.

use std::borrow::Cow;
use std::io::{Cursor, Read};

use tandem_callflow::{Language, prompt};
use tandem_state::{FileHash, State};
use zip::ZipArchive;

const FILES_MAX: usize = 1_000;
/// The most bytes that are unpacked from one archive.
const UNPACKED_BYTES_MAX: u64 = 128 << 20;

static SPANISH: &[u8] = include_bytes!("../../../prompts/es.zip");
static FRENCH: &[u8] = include_bytes!("../../../prompts/fr.zip");
static GERMAN: &[u8] = include_bytes!("../../../prompts/de.zip");

/// Why an uploaded archive is refused.
#[derive(Debug, thiserror::Error)]
pub enum UnpackError {
    #[error("the file is not a ZIP archive, is truncated or has a password")]
    Unreadable,
    #[error("the archive exceeds the limit of {FILES_MAX} files")]
    TooManyFiles,
    #[error("the files exceed the limit of 128 MiB")]
    TooLarge,
}

/// The origin of a built-in prompt's audio.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PromptAudio {
    /// The provider's recording.
    Uploaded(FileHash),
    /// Tandem's recording in this language.
    Shipped(Language),
}

/// The audio of a prompt in a language, or `None` if the language lacks it.
pub fn own_audio(state: &State, language: Language, name: &str) -> Option<PromptAudio> {
    let is_shipped =
        || language == Language::ENGLISH || (language.is_built_in() && language.text_of(name).is_some());
    state
        .system_prompt(language, name)
        .map(PromptAudio::Uploaded)
        .or_else(|| is_shipped().then_some(PromptAudio::Shipped(language)))
}

/// The audio that a call plays for a prompt. A missing prompt falls back to English.
pub fn audio(state: &State, language: Language, name: &str) -> PromptAudio {
    let own = own_audio(state, language, name).or_else(|| own_audio(state, Language::ENGLISH, name));
    own.unwrap_or(PromptAudio::Shipped(Language::ENGLISH))
}

/// Whether a prompt set of this language can have a prompt of this name. Tones and music belong to every set.
pub fn has_name(language: Language, name: &str) -> bool {
    let is_tone = || prompt::shipped(name).is_some() && Language::ENGLISH.text_of(name).is_none();
    language.text_of(name).is_some() || is_tone()
}

/// The WAV file of a shipped prompt. All but the English ones are unpacked first.
pub fn shipped(language: Language, name: &str) -> Option<Cow<'static, [u8]>> {
    let set = match language {
        Language::SPANISH => SPANISH,
        Language::FRENCH => FRENCH,
        Language::GERMAN => GERMAN,
        _ => return prompt::shipped(name).map(Cow::Borrowed),
    };
    let (mut archive, mut wav) = (ZipArchive::new(Cursor::new(set)).ok()?, Vec::new());
    archive.by_name(&format!("{name}.wav")).ok()?.read_to_end(&mut wav).ok()?;
    Some(Cow::Owned(wav))
}

/// A file of an uploaded prompt set.
#[derive(Debug, PartialEq, Eq)]
pub struct PackedFile {
    /// The file's name, without folders.
    pub name: String,
    pub bytes: Vec<u8>,
}

impl PackedFile {
    /// The prompt that the file is named after.
    pub fn prompt(&self) -> String {
        self.name.rsplit_once('.').map_or(self.name.as_str(), |(stem, _)| stem).to_ascii_lowercase()
    }
}

/// Unpacks an uploaded prompt set. Folders and hidden files are skipped.
pub fn unpack(bytes: &[u8]) -> Result<Vec<PackedFile>, UnpackError> {
    let mut archive = ZipArchive::new(Cursor::new(bytes)).map_err(|_| UnpackError::Unreadable)?;
    if archive.len() > FILES_MAX {
        return Err(UnpackError::TooManyFiles);
    }
    let paths: Vec<String> =
        archive.file_names().map(|name| name.map(String::from).unwrap_or_default()).collect();
    let (mut files, mut left) = (Vec::new(), UNPACKED_BYTES_MAX);
    for (index, path) in paths.iter().enumerate() {
        let name = path.rsplit(['/', '\\']).next().unwrap_or_default();
        if name.is_empty() || name.starts_with('.') {
            continue;
        }
        let (mut file, mut bytes) =
            (archive.by_index(index).map_err(|_| UnpackError::Unreadable)?.take(left), Vec::new());
        file.read_to_end(&mut bytes).map_err(|_| UnpackError::Unreadable)?;
        left = Some(file.limit()).filter(|left| *left > 0).ok_or(UnpackError::TooLarge)?;
        files.push(PackedFile { name: name.to_owned(), bytes });
    }
    Ok(files)
}

#[cfg(test)]
mod tests {
    use tandem_media::audio::Audio;

    use super::*;

    #[test]
    fn each_shipped_set_has_exactly_the_prompts_of_its_script() {
        for (language, set) in
            [(Language::SPANISH, SPANISH), (Language::FRENCH, FRENCH), (Language::GERMAN, GERMAN)]
        {
            let files = unpack(set).unwrap();
            assert!(files.iter().map(PackedFile::prompt).eq(language.script().map(|(name, _)| name)));
            for file in &files {
                assert!(
                    Audio::from_wav(&file.bytes).is_ok_and(|audio| audio.samples.len() > 800),
                    "{}",
                    file.name
                );
            }
            assert_eq!(shipped(language, "welcome").as_deref(), Some(&files[0].bytes[..]));
        }
        assert!(unpack(&SPANISH[..10_000]).is_err());
    }

    #[test]
    fn a_missing_prompt_falls_back_to_english() {
        let (state, italian) = (State::default(), Language::try_from("it".to_owned()).unwrap());
        assert_eq!(audio(&state, Language::GERMAN, "goodbye"), PromptAudio::Shipped(Language::GERMAN));
        assert_eq!(audio(&state, Language::GERMAN, "beep"), PromptAudio::Shipped(Language::ENGLISH));
        assert_eq!(audio(&state, italian, "goodbye"), PromptAudio::Shipped(Language::ENGLISH));
        assert!(has_name(italian, "hold-music") && !has_name(italian, "say-uhr"));
    }
}
