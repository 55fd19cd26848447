//! JSON types for speech settings and prompt sets.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use tandem_integrations::speech::prompt_sets::{PromptAudio, own_audio};
use tandem_state::Counterpart;
use tandem_state::config::{SpeechService, SpeechSettings, SystemPrompt, Tenant};
use tandem_state::speech::Language;
use tandem_state::{State, TenantId};
use utoipa::ToSchema;

/// A tenant's language and speech settings, with the available choices.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TenantSpeechView {
    /// Language. The ISO 639-1 code of the language of the built-in prompts. Example: `"en"`.
    pub language: String,
    /// Speech. The tenant's settings. `service` is empty if speech is off.
    pub speech: SpeechSettings,
    /// Services. The provider's speech services that the tenant uses, or that the caller can select.
    pub services: Vec<SpeechOfferView>,
    /// Languages. The codes of the languages that have prompts. Example: `["de","en","es","fr"]`.
    pub languages: Vec<String>,
    /// Last error. Why the last request to the service failed. `null` if it succeeded.
    /// Example: `"transcription failed: the server responded with 503 Service Unavailable"`.
    pub last_error: Option<String>,
}

/// A speech service, as a tenant sees it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SpeechOfferView {
    /// Name. The name of the service. Example: `"openai"`.
    pub name: String,
    /// Transcripts. The service transcribes audio.
    pub transcribes: bool,
    /// Text-to-speech. The service speaks texts.
    pub speaks: bool,
    /// Default voice. The voice for tenants that select none. Example: `"alloy"`.
    pub voice: String,
}

/// The result of a test of a speech service.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SpeechTestView {
    /// Audio length. The length of the test sentence that the service spoke, in milliseconds. `null` without a
    /// text-to-speech model, or after an error. Example: `1800`.
    pub spoken_ms: Option<usize>,
    /// Transcript. The service's transcript of the prompt "Please leave a message after the tone." `null` without a
    /// transcription model, or after an error. Example: `"Please leave a message after the tone."`.
    pub transcript: Option<String>,
    /// Errors. Why a request failed. Empty if the service works. Example: `[]`.
    pub errors: Vec<String>,
}

/// The built-in prompts of one language.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PromptSetView {
    /// Language. The ISO 639-1 code. Example: `"es"`.
    pub language: String,
    /// Built in. Tandem has its own prompts and grammar for the language.
    pub built_in: bool,
    /// Prompts. Every prompt of the language.
    pub prompts: Vec<SystemPromptView>,
}

/// One built-in prompt of a language.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SystemPromptView {
    /// Name. The prompt's name, and that of its file in an uploaded archive. Example: `"goodbye"`.
    pub name: String,
    /// Text. The words of the prompt. For a language that is not built in, the English words to translate. Empty for a
    /// tone. Example: `"Adiós."`.
    pub text: String,
    /// Source. The origin of the audio.
    pub source: SystemPromptSource,
}

/// The origin of a prompt's audio: `shipped` with Tandem, `uploaded` by the provider, or `missing`, in which case calls
/// play the English prompt.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum SystemPromptSource {
    Shipped,
    Uploaded,
    Missing,
}

/// The result of an upload to a prompt set.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PromptUploadView {
    /// Stored prompts. The names of the prompts that were stored. Example: `["goodbye"]`.
    pub stored: Vec<String>,
    /// Ignored files. The archive's files that are not named after a prompt. Example: `["notes.txt"]`.
    pub ignored: Vec<String>,
}

impl TenantSpeechView {
    pub fn of(state: &State, id: TenantId, tenant: &Tenant, is_operator: bool) -> TenantSpeechView {
        let speech = tenant.speech.as_deref().cloned().unwrap_or_default();
        let services = state.all_of::<SpeechService>(TenantId::PROVIDER);
        let services = services.filter(|one| is_operator || !one.restricted || one.name == speech.service);
        let error = state.counterparts.errors().get(&Counterpart::of::<SpeechService>(id, &speech.service));
        TenantSpeechView {
            language: tenant.language.unwrap_or_default().code(),
            services: services.map(SpeechOfferView::of).collect(),
            languages: languages(state).into_iter().map(Language::code).collect(),
            last_error: error.map(|error| error.text.clone()),
            speech,
        }
    }
}

impl SpeechOfferView {
    fn of(service: &SpeechService) -> SpeechOfferView {
        let (name, voice) = (service.name.clone(), service.voice.clone());
        SpeechOfferView { name, transcribes: service.transcribes(), speaks: service.speaks(), voice }
    }
}

/// The built-in languages, and those with an uploaded prompt.
pub fn languages(state: &State) -> BTreeSet<Language> {
    let of = |prompt: &SystemPrompt| Language::try_from(prompt.name.split('.').next()?.to_owned()).ok();
    state.all_of::<SystemPrompt>(TenantId::PROVIDER).filter_map(of).chain(Language::BUILT_IN).collect()
}

impl PromptSetView {
    pub fn of(state: &State, language: Language) -> PromptSetView {
        let tones = ["beep", "ringing", "hold-music"].map(|name| (name, ""));
        let prompt = |(name, text): (&str, &str)| {
            let source = match own_audio(state, language, name) {
                Some(PromptAudio::Uploaded(_)) => SystemPromptSource::Uploaded,
                None if !text.is_empty() => SystemPromptSource::Missing,
                _ => SystemPromptSource::Shipped,
            };
            SystemPromptView { name: name.to_owned(), text: text.to_owned(), source }
        };
        let prompts = language.script().chain(tones).map(prompt).collect();
        PromptSetView { language: language.code(), built_in: language.is_built_in(), prompts }
    }
}
