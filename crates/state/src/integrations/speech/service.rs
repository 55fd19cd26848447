//! The provider's speech servers, which speak the audio API of OpenAI.

use serde::{Deserialize, Serialize};
use tandem_callflow::{Span, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::CounterpartError;
use crate::billing::address::check_line;
use crate::bounds::PARTNERS_MAX;
use crate::config::credentials::{check_secret, check_url, keep_secret};
use crate::config::{LiveField, Resource, ResourceEnv, Secret, ValidationError, check_name};

/// An OpenAI-compatible server for transcripts and text-to-speech. No audio or text goes to it until a tenant selects
/// it under `speech`.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct SpeechService {
    /// Name. Identifies the service. Tenants see this name. Example: `"openai"`.
    #[n(1)]
    pub name: String,
    /// Base URL. Tandem appends `/audio/transcriptions` and `/audio/speech`. Example: `"https://api.openai.com/v1"`.
    #[n(2)]
    pub url: String,
    /// API key. Sent as a bearer token. A local server may need none. If omitted, the stored key stays, provided that
    /// the URL is unchanged.
    #[n(3)]
    #[field(secret)]
    #[serde(skip_serializing_if = "Secret::is_none")]
    #[schema(write_only)]
    pub api_key: Secret,
    /// Transcription model. If empty, the service offers no transcripts. For OpenAI, set `gpt-transcribe`.
    /// Example: `"whisper-1"`.
    #[n(4)]
    pub transcription_model: String,
    /// Text-to-speech model. If empty, the service offers no text-to-speech. For OpenAI, set it to empty.
    /// Example: `"tts-1"`.
    #[n(5)]
    pub speech_model: String,
    /// Default voice. The voice for tenants that select none. Example: `"alloy"`.
    #[n(6)]
    pub voice: String,
    /// Timeout in calls. How long a `say` step waits for text-to-speech before it falls back to its prompts: 100 ms to
    /// 30 s. Example: `"3s"`.
    #[n(7)]
    #[schema(value_type = String)]
    pub say_timeout: Span,
    /// E-mail delay. How long a voicemail's e-mail waits for the transcript before it is sent without one: at most 10
    /// minutes. Example: `"1m"`.
    #[n(8)]
    #[schema(value_type = String)]
    pub mail_wait: Span,
    /// Restricted. Only an operator can assign the service to a tenant. Otherwise a tenant's administrator can select
    /// it.
    #[n(9)]
    pub restricted: bool,
}

impl Default for SpeechService {
    fn default() -> Self {
        SpeechService {
            name: String::new(),
            url: String::new(),
            api_key: Secret::default(),
            transcription_model: "whisper-1".to_owned(),
            speech_model: "tts-1".to_owned(),
            voice: "alloy".to_owned(),
            say_timeout: Span(3_000),
            mail_wait: Span(60_000),
            restricted: false,
        }
    }
}

impl SpeechService {
    pub fn transcribes(&self) -> bool {
        !self.transcription_model.is_empty()
    }

    pub fn speaks(&self) -> bool {
        !self.speech_model.is_empty()
    }

    /// The models that OpenAI retires: `whisper-1`, and all of `/audio/speech`. Other servers keep those names.
    pub fn retired_models(&self) -> impl Iterator<Item = &str> {
        let is_openai = self.url.starts_with("https://api.openai.com/");
        let transcription = Some(self.transcription_model.as_str()).filter(|model| *model == "whisper-1");
        let speech = Some(self.speech_model.as_str()).filter(|_| self.speaks());
        transcription.into_iter().chain(speech).filter(move |_| is_openai)
    }

    /// Everything that determines the audio of a text, to name it in a cache.
    pub fn cache_key(&self, voice: &str, text: &str) -> String {
        [self.url.as_str(), &self.speech_model, voice, text].join("\n")
    }
}

impl Resource for SpeechService {
    const NOUN: &'static str = "speech service";
    const KEY: &'static str = "name";
    const COMPLETES_SECRETS: bool = true;
    const LIVE_FIELDS: &'static [LiveField] = &[CounterpartError::field::<Self>()];
    const LISTS_LIVE_FIELDS: bool = true;
    const PROVIDER_OWNED: bool = true;
    const SERVES_TENANTS: bool = true;
    const MAX: usize = PARTNERS_MAX;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        if self.url.is_empty() {
            return Err(ValidationError::new(
                "url",
                reason!(
                    Required as expects(example = "https://api.openai.com/v1"),
                    "is missing: give one such as {example}"
                ),
            ));
        }
        check_url("url", &self.url)?;
        check_line("transcription_model", &self.transcription_model)?;
        check_line("speech_model", &self.speech_model)?;
        check_line("voice", &self.voice)?;
        if !(100..=30_000).contains(&self.say_timeout.0) {
            return Err(ValidationError::new(
                "say_timeout",
                reason!(
                    OutOfRange as out_of_range(least = "100ms", most = "30s"),
                    "must be between {least} and {most}"
                ),
            ));
        }
        if self.mail_wait.0 > 600_000 {
            return Err(ValidationError::new(
                "mail_wait",
                reason!(OutOfRange as at_most(most = "10m"), "must be at most {most}"),
            ));
        }
        if self.api_key.is_none() { Ok(()) } else { check_secret("api_key", &self.api_key) }
    }

    fn prepare(
        &mut self,
        former: Option<&Self>,
        _: &str,
        _: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        keep_secret(
            &mut self.api_key,
            former.filter(|former| former.url == self.url).map(|former| &former.api_key),
        );
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_default_models_are_retired_only_at_openai() {
        let at = |url: &str| SpeechService { url: url.into(), ..SpeechService::default() };
        let openai = at("https://api.openai.com/v1");
        assert_eq!(Vec::from_iter(openai.retired_models()), ["whisper-1", "tts-1"]);
        assert_eq!(at("http://127.0.0.1:8000/v1").retired_models().count(), 0);
        let (transcription_model, speech_model) = ("gpt-transcribe".to_owned(), String::new());
        assert_eq!(SpeechService { transcription_model, speech_model, ..openai }.retired_models().count(), 0);
    }
}
