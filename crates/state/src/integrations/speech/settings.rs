//! A tenant's use of a speech service.

use serde::{Deserialize, Serialize};
use tandem_callflow::{Language, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::SpeechService;
use crate::billing::address::check_line;
use crate::config::{Common, Kind, Reference, ValidationError};
use crate::ids::TenantId;

/// A tenant's consent to send audio and text to one of the provider's speech services.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct SpeechSettings {
    /// Speech service. The name of the provider's service. It enables text-to-speech, and transcripts on request. If
    /// empty, speech is off. Example: `"openai"`.
    #[n(1)]
    pub service: String,
    /// Transcribe voicemail. Each new voicemail message gets a transcript.
    #[n(2)]
    pub voicemail: bool,
    /// Transcribe recordings. Each new call recording gets a transcript.
    #[n(3)]
    pub recordings: bool,
    /// Voice. One of the service's voices. If empty, the service's default voice speaks. Example: `"nova"`.
    #[n(4)]
    pub voice: String,
}

impl SpeechSettings {
    pub(crate) fn check(&self) -> Result<(), ValidationError> {
        if self.service.is_empty() {
            return Err(ValidationError::new(
                "speech",
                reason!(
                    Required as needs_speech_service,
                    "needs a `service`: one of the provider's `speech_services`"
                ),
            ));
        }
        check_line("speech", &self.voice)
    }

    pub(crate) fn refers_to(&self) -> Reference {
        Reference { kind: Kind::SpeechService, key: self.service.clone() }
    }

    pub fn voice_at<'a>(&'a self, service: &'a SpeechService) -> &'a str {
        if self.voice.is_empty() { &service.voice } else { &self.voice }
    }
}

impl Common {
    /// A tenant's settings and service, or `None` if it has not opted in.
    pub fn speech_of(&self, tenant: TenantId) -> Option<(&SpeechSettings, &SpeechService)> {
        let settings = self.tenant(tenant)?.speech.as_deref()?;
        Some((settings, self.find(TenantId::PROVIDER, &settings.service)?))
    }

    /// The language of a tenant's built-in prompts.
    pub fn language_of(&self, tenant: TenantId) -> Language {
        self.tenant(tenant).and_then(|tenant| tenant.language).unwrap_or_default()
    }
}
