//! The two requests of the audio API: `/audio/speech` and `/audio/transcriptions`.

use std::time::Duration;

use reqwest::{Method, RequestBuilder};
use serde_json::json;
use tandem_media::audio::{self, Audio};
use tandem_media::g711::Law;
use tandem_state::Counterpart;
use tandem_state::config::SpeechService;
use tandem_state::speech::Language;
use tandem_state::{State, TenantId};

use crate::{Egress, RemoteError, Response, send};

/// The time limit of one request.
const TIMEOUT: Duration = Duration::from_secs(90);
/// Over five minutes of speech at 24 kHz.
const AUDIO_BYTES_MAX: usize = 16 << 20;
const JSON_BYTES_MAX: usize = 1 << 20;
/// Far more than anybody says in one turn.
const TEXT_CHARACTERS_MAX: usize = 4_000;
/// Long enough not to occur in audio.
const BOUNDARY: &str = "tandem-7f3a9c51e8d24b06a1c5d97e40b8f263";

/// A speech service, as one tenant uses it. Each request reports its result to that tenant.
#[derive(Clone)]
pub struct SpeechClient {
    egress: Egress,
    tenant: TenantId,
    pub service: SpeechService,
    voice: String,
    /// `None` lets the server detect the language.
    language: Option<Language>,
}

impl SpeechClient {
    /// `None` if the tenant has not opted in.
    pub fn of_tenant(egress: &Egress, state: &State, tenant: TenantId) -> Option<SpeechClient> {
        let (settings, service) = state.speech_of(tenant)?;
        let (voice, language) = (settings.voice_at(service).to_owned(), state.tenant(tenant)?.language);
        Some(SpeechClient { tenant, voice, language, ..SpeechClient::of_provider(egress, service) })
    }

    pub fn of_provider(egress: &Egress, service: &SpeechService) -> SpeechClient {
        let (egress, voice) = (egress.clone(), service.voice.clone());
        SpeechClient { egress, tenant: TenantId::PROVIDER, service: service.clone(), voice, language: None }
    }

    /// A name for the audio of a text. It changes with the server, the model and the voice.
    pub fn fingerprint(&self, text: &str) -> String {
        let digest =
            ring::digest::digest(&ring::digest::SHA256, self.service.cache_key(&self.voice, text).as_bytes());
        base16ct::lower::encode_string(digest.as_ref().get(..16).unwrap_or_default())
    }

    pub fn report(&self, error: Option<&str>) {
        self.egress.report(Counterpart::of::<SpeechService>(self.tenant, &self.service.name), error);
    }

    /// Speaks a text. Returns a WAV file that calls can play.
    pub async fn speak(&self, text: &str) -> Result<Vec<u8>, RemoteError> {
        self.reported("text-to-speech", self.request_speech(text).await)
    }

    /// Transcribes a WAV file.
    pub async fn transcribe(&self, wav: &[u8]) -> Result<String, RemoteError> {
        self.reported("transcription", self.request_transcript(wav).await)
    }

    fn reported<T>(&self, task: &str, result: Result<T, RemoteError>) -> Result<T, RemoteError> {
        let result = result.map_err(|error| error.context(&format!("{task} failed")));
        self.report(result.as_ref().err().map(|error| error.text.as_str()));
        result
    }

    async fn request_speech(&self, text: &str) -> Result<Vec<u8>, RemoteError> {
        let model = &self.service.speech_model;
        let body = json!({"model": model, "voice": self.voice, "input": text, "response_format": "wav"});
        let request = self.post("speech")?.json(&body);
        let response = accepted(send(request, TIMEOUT, AUDIO_BYTES_MAX).await?, self.tenant)?;
        let converted = tokio::task::spawn_blocking(move || to_prompt(&response.body)).await;
        converted.ok().flatten().ok_or_else(|| "the response is not a WAV file with audio".into())
    }

    async fn request_transcript(&self, wav: &[u8]) -> Result<String, RemoteError> {
        let request =
            self.post("transcriptions")?.body(form(&self.service.transcription_model, self.language, wav));
        let request = request.header("content-type", format!("multipart/form-data; boundary={BOUNDARY}"));
        let json = accepted(send(request, TIMEOUT, JSON_BYTES_MAX).await?, self.tenant)?.json()?;
        let text = json.get("text").and_then(|text| text.as_str());
        text.map(cleaned).ok_or_else(|| "the response has no text".into())
    }

    fn post(&self, path: &str) -> Result<RequestBuilder, RemoteError> {
        let url = format!("{}/audio/{path}", self.service.url.trim_end_matches('/'));
        let (request, key) =
            (self.egress.request(TenantId::PROVIDER, Method::POST, &url)?, &self.service.api_key.0);
        Ok(if key.is_empty() { request } else { request.bearer_auth(key) })
    }
}

/// Only the provider can change the service, so a tenant gets other advice. The text never quotes the server, whose
/// errors can repeat the input or the API key.
fn accepted(response: Response, tenant: TenantId) -> Result<Response, RemoteError> {
    let advice = match (response.status.as_u16(), tenant == TenantId::PROVIDER) {
        (401 | 403, true) => "; check the API key",
        (404, true) => "; check the URL and the model",
        (401 | 403 | 404, false) => "; ask your provider to check the speech service",
        (400 | 413 | 415 | 422, true) => "; check the model, the voice and the language",
        (400 | 413 | 415 | 422, false) => "; check the voice and the language, or ask your provider",
        _ => "",
    };
    response.success().map_err(|error| RemoteError { text: error.text + advice, ..error })
}

fn form(model: &str, language: Option<Language>, wav: &[u8]) -> Vec<u8> {
    let head = |name: &str| format!("--{BOUNDARY}\r\nContent-Disposition: form-data; name=\"{name}\"");
    let field = |name: &str, value: &str| format!("{}\r\n\r\n{value}\r\n", head(name));
    let mut text = field("model", model) + &field("response_format", "json");
    // OpenAI's newer model takes a list in place of the one language.
    let name = if model.starts_with("gpt-transcribe") { "languages[]" } else { "language" };
    text.extend(language.map(|language| field(name, &language.code())));
    text += &format!("{}; filename=\"audio.wav\"\r\nContent-Type: audio/wav\r\n\r\n", head("file"));
    [text.as_bytes(), wav, format!("\r\n--{BOUNDARY}--\r\n").as_bytes()].concat()
}

/// Converts a server's WAV file to mu-law at 8 or 16 kHz.
fn to_prompt(wav: &[u8]) -> Option<Vec<u8>> {
    let Audio { band, samples } = Audio::from_wav(wav).ok()?;
    let octets: Vec<u8> = samples.iter().map(|sample| Law::Mu.encode(*sample)).collect();
    Some(audio::encode_wav(&octets, band, 1))
}

/// Makes a text one line of limited length, without the marker that whisper.cpp writes for silence.
fn cleaned(text: &str) -> String {
    let words = text.split(|one: char| one.is_whitespace() || one.is_control());
    let words: Vec<&str> = words.filter(|word| !word.is_empty() && *word != "[BLANK_AUDIO]").collect();
    words.join(" ").chars().take(TEXT_CHARACTERS_MAX).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_servers_text_becomes_one_bounded_line() {
        assert_eq!(cleaned(" Call\r\nme\0back. [BLANK_AUDIO]\n"), "Call me back.");
        assert_eq!(cleaned(&"é".repeat(5_000)).chars().count(), TEXT_CHARACTERS_MAX);
    }

    #[test]
    fn only_the_provider_is_told_to_check_the_api_key() {
        let (status, headers) = (reqwest::StatusCode::UNAUTHORIZED, reqwest::header::HeaderMap::new());
        let response = Response { status, headers, body: Vec::new() };
        let text = |tenant| accepted(response.clone(), tenant).unwrap_err().text;
        assert!(text(TenantId::PROVIDER).ends_with("check the API key"));
        assert!(text(TenantId(1)).ends_with("ask your provider to check the speech service"));
    }

    #[test]
    fn the_model_decides_the_name_of_the_language_field() {
        let has = |model: &str, name: &str| {
            let form = String::from_utf8(form(model, Some(Language::default()), b"")).unwrap();
            form.contains(&format!("name=\"{name}\"\r\n\r\nen\r\n"))
        };
        assert!(has("whisper-1", "language") && !has("whisper-1", "languages[]"));
        assert!(has("gpt-transcribe", "languages[]") && !has("gpt-transcribe", "language"));
    }

    #[test]
    fn garbage_is_no_prompt() {
        assert_eq!(to_prompt(b"<html>Bad gateway</html>"), None);
        assert_eq!(to_prompt(&audio::encode_wav(&[], tandem_media::band::Band::Narrow, 1)), None);
    }
}
