//! The built-in prompts of each language, and the provider's own recordings of them.

use std::collections::BTreeMap;

use axum::http::header;
use axum::response::{IntoResponse, Response};
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{Upload, WriteRequest, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::media_file::{self, is_document};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::audio::speech::{PromptSetView, PromptUploadView, languages};
use tandem_api_core::workers::blocking;
use tandem_integrations::speech::prompt_sets::{self, PromptAudio};
use tandem_state::command::IdempotencyKey;
use tandem_state::config::{ConfigChange, SystemPrompt};
use tandem_state::speech::Language;
use tandem_state::{Command, TenantId};

/// The most audio of one upload, after conversion.
const AUDIO_BYTES_MAX: usize = 128 << 20;

/// WAV files by the name of their prompt.
type WavFiles = BTreeMap<String, Vec<u8>>;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::SUPERVISOR, BodyLimit::None, ListKind::Paged);
    table.route(handler!(show), Access::SUPERVISOR, BodyLimit::None, ListKind::No);
    table.route(handler!(put), Access::OPERATOR, BodyLimit::Media, ListKind::No);
    table.route(handler!(remove), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(audio), Access::SUPERVISOR, BodyLimit::None, ListKind::No);
    table.route(handler!(put_one), Access::OPERATOR, BodyLimit::Media, ListKind::No);
    table.route(handler!(remove_one), Access::OPERATOR, BodyLimit::None, ListKind::No);
}

/// List the prompt sets
///
/// Returns the built-in languages, and those for which the provider has uploaded prompts.
#[utoipa::path(get, path = "/v1/prompt-sets", tag = "speech", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<PromptSetView>)))]
async fn list(list: Listing) -> Listed {
    list.read(move |session, page| {
        let after = page.after::<Language>()?;
        let following = languages(&session.view).into_iter().filter(|language| Some(*language) > after);
        let (found, next_cursor) = page.paginate(following, |language| *language)?;
        let items = found.into_iter().map(|language| PromptSetView::of(&session.view, language)).collect();
        Ok(List { items, next_cursor })
    })
    .await
}

/// Get a prompt set
///
/// Returns the name, the text and the source of each prompt of any language, also of one without uploads.
#[utoipa::path(get, path = "/v1/prompt-sets/{language}", tag = "speech",
    params(("language" = String, Path), ReadConsistency), responses((status = 200, body = PromptSetView)))]
async fn show(
    session: Session,
    Path(language): Path<String>,
) -> Result<JsonResponse<PromptSetView>, Problem> {
    Ok(session.respond(PromptSetView::of(&session.view, parse(language)?)))
}

/// Upload a prompt set
///
/// Takes a ZIP archive of audio files (WAV, MP3, M4A, OGG or FLAC) that are named after their prompts, such as
/// `goodbye.wav`. Prompts that the archive lacks stay as they are. If one file is damaged, none is stored.
#[utoipa::path(put, path = "/v1/prompt-sets/{language}", tag = "speech", params(("language" = String, Path)),
    request_body(content = Vec<u8>, content_type = "application/zip"),
    responses((status = 200, body = PromptUploadView)))]
async fn put(
    api: Shared,
    Path(language): Path<String>,
    Upload { session, key, bytes }: Upload,
) -> Result<JsonResponse<PromptUploadView>, Problem> {
    let language = parse(language)?;
    let read = blocking(move || read_set(language, &bytes)).await?;
    let (wavs, ignored) = read.map_err(|why| Problem::invalid("body", why))?;
    store(&api, &session, key, language, wavs, ignored).await
}

/// Delete a prompt set
///
/// Deletes all prompts that the provider has uploaded for the language.
#[utoipa::path(delete, path = "/v1/prompt-sets/{language}", tag = "speech", params(("language" = String, Path)),
    responses((status = 204, description = "The uploaded prompts are deleted")))]
async fn remove(
    api: Shared,
    Path(language): Path<String>,
    order: WriteRequest,
) -> Result<NoContent, Problem> {
    let prefix = SystemPrompt::name_of(parse(language)?, "");
    let view = api.consistent_view().await?;
    let names = view.all_of::<SystemPrompt>(TenantId::PROVIDER).filter(|one| one.name.starts_with(&prefix));
    let changes = names.map(|one| ConfigChange::remove::<SystemPrompt>("", &one.name)).collect();
    let done = execute(&api, &order.session, order.key, Command::Configure { changes }).await?;
    Ok(NoContent { position: done.position })
}

/// Download a built-in prompt
///
/// Returns the audio that calls in this language play, unless their tenant has its own prompt of that name.
#[utoipa::path(get, path = "/v1/prompt-sets/{language}/{prompt}", tag = "speech",
    params(("language" = String, Path), ("prompt" = String, Path), ReadConsistency),
    responses((status = 200, description = "The audio", content_type = "audio/wav")))]
async fn audio(
    api: Shared,
    session: Session,
    Path((language, name)): Path<(String, String)>,
) -> Result<Response, Problem> {
    match prompt_sets::audio(&session.view, parse(language)?, &name) {
        PromptAudio::Uploaded(hash) => tandem_api_core::files::file(&api, hash).await,
        PromptAudio::Shipped(language) => {
            let wav = prompt_sets::shipped(language, &name).ok_or_else(|| no_prompt(&name))?;
            Ok(([(header::CONTENT_TYPE, "audio/wav")], wav.into_owned()).into_response())
        }
    }
}

/// Upload a built-in prompt
///
/// Replaces one prompt of a language for all tenants. The file is WAV, MP3, M4A, OGG or FLAC.
#[utoipa::path(put, path = "/v1/prompt-sets/{language}/{prompt}", tag = "speech",
    params(("language" = String, Path), ("prompt" = String, Path)),
    request_body(content = Vec<u8>, content_type = "audio/wav"), responses((status = 200, body = PromptUploadView)))]
async fn put_one(
    api: Shared,
    Path((language, name)): Path<(String, String)>,
    Upload { session, key, bytes }: Upload,
) -> Result<JsonResponse<PromptUploadView>, Problem> {
    let language = parse(language)?;
    if !prompt_sets::has_name(language, &name) {
        return Err(no_prompt(&name));
    }
    let wav = blocking(move || playable(bytes)).await?.map_err(|why| Problem::invalid("body", why))?;
    store(&api, &session, key, language, [(name, wav)].into(), Vec::new()).await
}

/// Delete an uploaded prompt
///
/// Calls play the shipped prompt again, or the English one.
#[utoipa::path(delete, path = "/v1/prompt-sets/{language}/{prompt}", tag = "speech",
    params(("language" = String, Path), ("prompt" = String, Path)),
    responses((status = 204, description = "The uploaded prompt is deleted")))]
async fn remove_one(
    api: Shared,
    Path((language, name)): Path<(String, String)>,
    order: WriteRequest,
) -> Result<NoContent, Problem> {
    let changes =
        vec![ConfigChange::remove::<SystemPrompt>("", &SystemPrompt::name_of(parse(language)?, &name))];
    let done = execute(&api, &order.session, order.key, Command::Configure { changes }).await?;
    Ok(NoContent { position: done.position })
}

fn parse(code: String) -> Result<Language, Problem> {
    Language::try_from(code).map_err(Problem::not_found)
}

fn no_prompt(name: &str) -> Problem {
    Problem::not_found(format!("the language has no prompt {name}"))
}

fn playable(file: Vec<u8>) -> Result<Vec<u8>, String> {
    if is_document(&file) {
        return Err("the file is a PDF, but a prompt is audio".to_owned());
    }
    media_file::prepare(file).map_err(|error| error.to_string())
}

/// The prompts of an archive, and the names of its other files.
fn read_set(language: Language, archive: &[u8]) -> Result<(WavFiles, Vec<String>), String> {
    let files = prompt_sets::unpack(archive).map_err(|error| error.to_string())?.into_iter();
    let (known, others): (Vec<_>, Vec<_>) =
        files.partition(|file| prompt_sets::has_name(language, &file.prompt()));
    let mut wavs = WavFiles::new();
    for file in known {
        let (prompt, name) = (file.prompt(), file.name);
        if wavs
            .insert(prompt.clone(), playable(file.bytes).map_err(|why| format!("{name}: {why}"))?)
            .is_some()
        {
            return Err(format!("the archive has several files for the prompt {prompt}; keep one"));
        }
        if wavs.values().map(Vec::len).sum::<usize>() > AUDIO_BYTES_MAX {
            return Err("the audio exceeds the limit of 128 MiB; upload it in several archives".to_owned());
        }
    }
    if wavs.is_empty() {
        return Err("the archive has no file that is named after a prompt, such as goodbye.wav".to_owned());
    }
    Ok((wavs, others.into_iter().map(|file| file.name).collect()))
}

async fn store(
    api: &Api,
    session: &Session,
    key: Option<IdempotencyKey>,
    language: Language,
    wavs: WavFiles,
    ignored: Vec<String>,
) -> Result<JsonResponse<PromptUploadView>, Problem> {
    let (mut changes, mut stored) = (Vec::new(), Vec::new());
    for (name, wav) in wavs {
        let hash = api.cluster.store_file(wav).await?;
        changes
            .push(ConfigChange::put("", SystemPrompt { name: SystemPrompt::name_of(language, &name), hash }));
        stored.push(name);
    }
    let done = execute(api, session, key, Command::Configure { changes }).await?;
    Ok(JsonResponse::ok(done.position, PromptUploadView { stored, ignored }))
}
