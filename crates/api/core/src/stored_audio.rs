//! Lists, finds and changes recordings and messages, whether the state or a bundle has them.

use std::io;

use serde::Serialize;
use tandem_cluster::{AudioQuery, FoundAudio};
use tandem_state::bundles::{BundleChange, BundleRow};
use tandem_state::command::IdempotencyKey;
use tandem_state::config::{ConfigChange, Kind};
use tandem_state::speech::{AudioKey, AudioKind, SpeechAction};
use tandem_state::{Command, IntegrationAction, State, TenantId};

use crate::api::Api;
use crate::change::{WriteRequest, execute};
use crate::lists::{Listed, Listing};
use crate::page::List;
use crate::problem::Problem;
use crate::resources;
use crate::response::NoContent;
use crate::session::Session;
use crate::warnings::Warned;
use crate::workers::blocking;

/// A search of more bundled rows goes page by page, like one of the archive.
const SEARCHED_AT_ONCE_MAX: usize = 500_000;

pub fn unreadable(error: io::Error) -> Problem {
    Problem::unavailable(error.to_string())
}

fn resource_kind(kind: AudioKind) -> Kind {
    if kind == AudioKind::Recording { Kind::Recording } else { Kind::VoicemailMessage }
}

/// Responds with the rows that the session may see, each as `show` has it.
pub async fn list<V: Serialize + 'static>(
    api: &Api,
    mut list: Listing,
    (tenant, kind): (&str, AudioKind),
    show: fn(&State, TenantId, &BundleRow) -> Option<V>,
) -> Listed {
    let (view, tenant) = (list.session().view.clone(), list.session().tenant(tenant)?.0);
    let reader = list.session().only_extension().map(str::to_owned).or_else(|| list.filter_on("readers"));
    let mailboxes = reader.filter(|_| kind == AudioKind::Voicemail);
    let mailboxes = mailboxes.map(|number| view.mailboxes_of(tenant, &number).map(str::to_owned).collect());
    let mut query = AudioQuery { period: list.period(), mailboxes, ..AudioQuery::all_of(tenant, kind) };
    if query.extent(&view) > SEARCHED_AT_ONCE_MAX {
        query.is_descending = list.search_in_pages(&["start", "time", "id"]);
    }
    let reader = api.cluster.audio();
    list.read(move |session, page| {
        let (query, mut failure) = (AudioQuery { after: page.after()?, ..query.clone() }, None);
        let all = reader
            .list(&session.view, &query)
            .map_while(|one| one.map_err(|error| failure = Some(error)).ok());
        let visible = all.filter(|one| is_visible(session, &one.row));
        let shown =
            visible.filter_map(|one| Some((one.row.id().to_owned(), show(&session.view, tenant, &one.row)?)));
        let (items, next_cursor) = page.paginate(shown, |(id, _)| id.clone())?;
        let items = items.into_iter().map(|(_, item)| item).collect();
        failure.map_or(Ok(List { items, next_cursor }), |error| Err(unreadable(error)))
    })
    .await
}

/// The tenant and the ID in a request's path.
pub type Place<'a> = (&'a str, &'a str);

/// A row that the session may see. Any other gets 404.
pub async fn find(
    api: &Api,
    session: &Session,
    kind: AudioKind,
    (tenant, id): Place<'_>,
) -> Result<FoundAudio, Problem> {
    let found = lookup(api, session, AudioKey::new(session.tenant(tenant)?.0, kind, id)).await?;
    found.ok_or_else(|| Problem::not_found(format!("no {} {id}", resource_kind(kind).noun())))
}

pub async fn lookup(api: &Api, session: &Session, key: AudioKey) -> Result<Option<FoundAudio>, Problem> {
    let found = match FoundAudio::in_state(&session.view, &key) {
        None if session.view.bundles.of_tenant(key.tenant).next().is_some() => {
            let (reader, view) = (api.cluster.audio(), session.view.clone());
            blocking(move || reader.find(&view, &key)).await?.map_err(unreadable)?
        }
        found => found,
    };
    Ok(found.filter(|one| is_visible(session, &one.row)))
}

/// Commits changes that delete the row, mark it as heard, or copy it. Returns the log position.
pub async fn change(
    api: &Api,
    (session, key): (&Session, Option<IdempotencyKey>),
    found: &FoundAudio,
    changes: Vec<ConfigChange>,
) -> Result<u64, Problem> {
    let command = api.cluster.command_for(&session.view, found, changes).await;
    Ok(execute(api, session, key, command.map_err(|error| Problem::unavailable(error.to_string()))?)
        .await?
        .position)
}

pub async fn remove(
    api: &Api,
    WriteRequest { session, key }: WriteRequest,
    kind: AudioKind,
    (tenant, id): Place<'_>,
) -> Result<Warned<NoContent>, Problem> {
    let key = &key;
    let attempt = |session: Session| async move {
        let found = lookup(api, &session, AudioKey::new(session.tenant(tenant)?.0, kind, id)).await?;
        let (kind, tenant, id) = (resource_kind(kind), tenant.to_owned(), id.to_owned());
        let Some(found) = found.filter(|one| one.bundle.is_some()) else {
            return resources::try_remove(api, kind, session, key.clone(), (tenant, id)).await;
        };
        let changes = vec![ConfigChange::Remove { tenant, kind, key: id }];
        let position = change(api, (&session, key.clone()), &found, changes).await?;
        Ok(Warned::without_warnings(NoContent { position }))
    };
    resources::until_settled(api, session, attempt).await
}

/// The command that queues a row for its transcript. It returns from its bundle for that.
pub async fn transcription(
    api: &Api,
    view: &State,
    tenant: TenantId,
    found: &FoundAudio,
) -> Result<Command, Problem> {
    let Some(bundle) = found.bundle else {
        return Ok(IntegrationAction::Speech(SpeechAction::Transcribe(found.row.key(tenant))).into());
    };
    let mut edit = api.cluster.edit_bundle(view, bundle).await.map_err(unreadable)?;
    edit.bring_back(&found.row).await.map_err(|error| Problem::unavailable(error.to_string()))?;
    edit.remove(|row| row.id() == found.row.id());
    Ok(edit.finish(BundleChange::Transcribe(Box::new(found.row.clone()))).await?)
}

pub fn is_visible(session: &Session, row: &BundleRow) -> bool {
    row.resource().is_some_and(|one| resources::is_visible(session, one))
}
