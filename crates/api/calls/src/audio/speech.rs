//! A tenant's language and speech settings, text-to-speech for prompts, and the test of a speech service.

use axum::http::header;
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{JsonRequest, WriteRequest};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::guards::speech::check_selection;
use tandem_api_core::idempotency::Repeatable;
use tandem_api_core::media_file::references;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::resources::edit;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::ObjectView;
use tandem_api_core::views::audio::speech::{SpeechTestView, TenantSpeechView};
use tandem_integrations::speech::{Channels, SpeechClient, prompt_sets};
use tandem_media::audio::decode_wav;
use tandem_state::config::{Object, Resource, SpeechService, SpeechSettings, Tenant};
use tandem_state::speech::Language;
use tandem_state::{TenantId, message};
use utoipa::ToSchema;

use super::objects;

/// The limit of the speech API.
const TEXT_CHARACTERS_MAX: usize = 4_096;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(show), Access::SUPERVISOR, BodyLimit::None, ListKind::No);
    table.route(handler!(put), Access::TENANT_ADMIN, BodyLimit::JSON, ListKind::No);
    table.route(handler!(preview), Access::TENANT_ADMIN, BodyLimit::JSON, ListKind::No);
    table.route(handler!(speak_prompt), Access::TENANT_ADMIN, BodyLimit::JSON, ListKind::No);
    table.route(handler!(try_service), Access::OPERATOR, BodyLimit::None, ListKind::No);
}

/// A change of a tenant's language and speech settings. An omitted field stays as it is.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct TenantSpeechUpdate {
    /// Language. The ISO 639-1 code of the language of the built-in prompts. Example: `"es"`.
    language: Option<String>,
    /// Speech. The settings for transcripts and text-to-speech. An empty object turns speech off.
    speech: Option<SpeechSettings>,
}

/// A text for text-to-speech.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SpokenText {
    /// Text. 1 to 4,096 characters. Example: `"Welcome to Acme."`.
    text: String,
}

/// Get a tenant's language and speech settings
#[utoipa::path(get, path = "/v1/tenants/{tenant}/speech", tag = "speech",
    params(("tenant" = String, Path), ReadConsistency), responses((status = 200, body = TenantSpeechView)))]
async fn show(session: Session, Path(name): Path<String>) -> Result<JsonResponse<TenantSpeechView>, Problem> {
    let (id, tenant) = session.tenant(&name)?;
    Ok(session.respond(TenantSpeechView::of(&session.view, id, tenant, session.is_operator())))
}

/// Set a tenant's language and speech settings
///
/// Selecting a service permits Tandem to send the tenant's audio and texts to it. Turning speech off keeps the existing
/// transcripts and prompts.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/speech", tag = "speech", params(("tenant" = String, Path)),
    request_body = TenantSpeechUpdate, responses((status = 200, body = TenantSpeechView)))]
async fn put(
    api: Shared,
    Path(name): Path<String>,
    JsonRequest { mut session, key, body }: JsonRequest<TenantSpeechUpdate>,
) -> Result<JsonResponse<TenantSpeechView>, Problem> {
    // The tenant may just have been created at another node.
    session.view = api.consistent_view().await?;
    let (id, is_operator) = (session.tenant(&name)?.0, session.is_operator());
    let language =
        body.language.map(Language::try_from).transpose().map_err(|why| Problem::invalid("language", why))?;
    let given = body.speech;
    let change = |session: &Session| -> Result<Tenant, Problem> {
        let (_, former) = session.tenant(&name)?;
        let speech = match given.clone() {
            Some(speech) if speech == SpeechSettings::default() => None,
            Some(speech) => Some(Box::new(speech)),
            None => former.speech.clone(),
        };
        let tenant = Tenant { language: language.or(former.language), speech, ..former.clone() };
        check_selection(session, &tenant)?;
        Ok(tenant)
    };
    let (position, tenant) = edit(&api, session, key, &name, change).await?.into_value();
    Ok(JsonResponse::ok(position, TenantSpeechView::of(&api.cluster.view(), id, &tenant, is_operator)))
}

/// Preview text-to-speech
///
/// Speaks a text with the tenant's service and voice, and stores nothing.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/speech/preview", tag = "speech", params(("tenant" = String, Path)),
    request_body = SpokenText, responses((status = 200, description = "The audio", content_type = "audio/wav")))]
async fn preview(
    api: Shared,
    _: Repeatable,
    Path(tenant): Path<String>,
    JsonRequest { session, body, .. }: JsonRequest<SpokenText>,
) -> Result<Response, Problem> {
    let wav = speak(&api, &session, &tenant, body.text.trim()).await?;
    Ok(([(header::CONTENT_TYPE, "audio/wav")], wav).into_response())
}

/// Create a prompt from text
///
/// Creates or replaces a prompt or greeting by text-to-speech. Calls play the stored audio, so they do not depend on
/// the speech service.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/objects/{name}/text", tag = "objects",
    params(("tenant" = String, Path), ("name" = String, Path)), request_body = SpokenText,
    responses((status = 200, body = ObjectView)))]
async fn speak_prompt(
    api: Shared,
    Path((tenant, name)): Path<(String, String)>,
    JsonRequest { session, key, body }: JsonRequest<SpokenText>,
) -> Result<JsonResponse<ObjectView>, Problem> {
    let (id, _) = session.tenant(&tenant)?;
    Object { name: name.clone(), ..Object::default() }.check()?;
    references::check_upload(&session.view, id, &name, false)?;
    let text = body.text.trim().to_owned();
    let wav = speak(&api, &session, &tenant, &text).await?;
    objects::store(&api, &session, key, (tenant, name), wav, text).await
}

async fn speak(api: &Api, session: &Session, tenant: &str, text: &str) -> Result<Vec<u8>, Problem> {
    let (id, _) = session.tenant(tenant)?;
    if !(1..=TEXT_CHARACTERS_MAX).contains(&text.chars().count()) {
        return Err(Problem::invalid(
            "text",
            message!(
                bad_line(least = 1, most = TEXT_CHARACTERS_MAX),
                "text must have {least} to {TEXT_CHARACTERS_MAX} characters"
            ),
        ));
    }
    let client =
        SpeechClient::of_tenant(&api.egress, &session.view, id).filter(|client| client.service.speaks());
    let off = || Problem::conflict("the tenant has no speech service with text-to-speech; select one first");
    let client = client.ok_or_else(off)?;
    let permit = api.pools.speech.try_take(session.client());
    let _permit = permit.ok_or_else(|| Problem::too_many("the speech service is busy", 5))?;
    tandem_api_core::guards::allowance::take(api, session, id, tandem_state::commerce::Allowance::Speech)
        .await?;
    client.speak(text).await.map_err(|error| Problem::conflict(error.text))
}

/// Test a speech service
///
/// Has the service speak one sentence and transcribe one built-in prompt.
#[utoipa::path(post, path = "/v1/speech-services/{key}/test", tag = "speech", params(("key" = String, Path)),
    responses((status = 200, body = SpeechTestView)))]
async fn try_service(
    api: Shared,
    _: Repeatable,
    Path(name): Path<String>,
    WriteRequest { session, .. }: WriteRequest,
) -> Result<JsonResponse<SpeechTestView>, Problem> {
    let service = session.view.find::<SpeechService>(TenantId::PROVIDER, &name);
    let service = service.ok_or_else(|| Problem::not_found(format!("no speech service {name}")))?;
    let (client, mut result) = (SpeechClient::of_provider(&api.egress, service), SpeechTestView::default());
    if service.speaks() {
        match client.speak("This is a test.").await {
            Ok(wav) => result.spoken_ms = decode_wav(&wav).ok().map(|samples| samples.len() / 8),
            Err(error) => result.errors.push(error.text),
        }
    }
    if service.transcribes() {
        match client.transcribe(&sample_turn().unwrap_or_default()).await {
            Ok(text) => result.transcript = Some(text),
            Err(error) => result.errors.push(error.text),
        }
    }
    Ok(session.respond(result))
}

/// A built-in prompt, in the format in which voicemail goes to the service.
fn sample_turn() -> Option<Vec<u8>> {
    let prompt = Channels::of(prompt_sets::shipped(Language::ENGLISH, "leave-a-message")?.into_owned())?;
    Some(prompt.wav(*prompt.turns().first()?))
}
