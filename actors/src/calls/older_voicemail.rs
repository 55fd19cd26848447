//! Answers a call's requests about voicemail that is in a bundle. The rows are read from the disk first, and the usual
//! handler then runs on a view that has them.

use std::io;

use tandem_cluster::{AudioQuery, Cluster, FoundAudio};
use tandem_state::bundles::{self, plan};
use tandem_state::config::{ConfigChange, Kind, VoicemailMessage};
use tandem_state::speech::{AudioKey, AudioKind};
use tandem_state::{Command, Refusal, State, TenantId};
use tandem_switching::Call;
use tandem_switching::call::Input;
use tandem_switching::context::NodeContext;
use tandem_switching::features::{self, Request, Response, voicemail};
use tokio::task::spawn_blocking;

use super::Calls;
use crate::supervision::slot::Slot;

/// The attempts at a change that other changes of its bundle overtake.
const ATTEMPTS_MAX: usize = 5;

/// The rows of bundles that a request needs.
pub(super) enum Wanted {
    Mailboxes(AudioQuery),
    Message(AudioKey),
}

impl Wanted {
    /// `None` if the state has all that the request needs.
    pub(super) fn by(view: &State, tenant: TenantId, request: &Request) -> Option<Wanted> {
        match request {
            Request::ListVoicemail { mailbox, is_by_pin } => {
                let opened = voicemail::mailboxes_opened(view, tenant, mailbox, *is_by_pin);
                let mailboxes = Some(opened.into_iter().map(str::to_owned).collect());
                let query = AudioQuery { mailboxes, ..AudioQuery::all_of(tenant, AudioKind::Voicemail) };
                (query.extent(view) > 0).then_some(Wanted::Mailboxes(query))
            }
            Request::UpdateVoicemail { id, .. } | Request::Mailbox { message: Some(id), .. } => {
                let is_elsewhere =
                    view.find::<VoicemailMessage>(tenant, id).is_none() && view.bundles.has_messages(tenant);
                is_elsewhere.then(|| Wanted::Message(AudioKey::new(tenant, AudioKind::Voicemail, id)))
            }
            _ => None,
        }
    }

    async fn read(self, cluster: &Cluster, view: &State) -> io::Result<Vec<FoundAudio>> {
        let (reader, view) = (cluster.audio(), view.clone());
        let read = move || match self {
            Wanted::Mailboxes(query) => reader.list(&view, &query).collect(),
            Wanted::Message(key) => reader.find(&view, &key).map(Vec::from_iter),
        };
        spawn_blocking(read).await?
    }
}

/// Carries out the request, and returns the answer for the call.
pub(super) async fn answer(
    calls: &Calls,
    slot: &Slot<Call>,
    tenant: TenantId,
    request: Request,
) -> Option<Input> {
    let cluster = &calls.node.cluster;
    for attempt in 1..=ATTEMPTS_MAX {
        let view = cluster.view();
        let found = match Wanted::by(&view, tenant, &request) {
            Some(wanted) => wanted.read(cluster, &view).await.unwrap_or_else(|error| {
                tracing::error!(alert = "audio_lost", %error, "cannot read older voicemail");
                Vec::new()
            }),
            None => Vec::new(),
        };
        let whole = bundles::view_with(&view, tenant, found.iter().map(|one| &one.row));
        let Response { input, commit } = calls.env.decide(|ctx| {
            slot.with(|call| features::handle(&NodeContext { view: &whole, ..*ctx }, call, request.clone()))
        });
        let Some(commit) = commit else { return input };
        let outcome = match real_command(cluster, &view, found.first(), commit.command).await {
            Some(command) => calls.node.propose(command).await,
            None => None,
        };
        if outcome != Some(Err(Refusal::ResourceChanged)) || attempt == ATTEMPTS_MAX {
            return if matches!(outcome, Some(Ok(_))) { commit.on_success } else { commit.on_failure };
        }
    }
    None
}

/// `None` if the change cannot be made. A message whose object store fails stays new, because the caller may have heard
/// silence.
async fn real_command(
    cluster: &Cluster,
    view: &State,
    found: Option<&FoundAudio>,
    command: Command,
) -> Option<Command> {
    let is_about_message = |change: &ConfigChange| match change {
        ConfigChange::Put { resource, .. } => resource.erased().kind() == Kind::VoicemailMessage,
        ConfigChange::Remove { .. } => true,
    };
    let changes = command.config_changes();
    let Some(found) =
        found.filter(|one| one.bundle.is_some() && changes.first().is_some_and(is_about_message))
    else {
        return Some(command);
    };
    let is_removal = matches!(changes, [ConfigChange::Remove { .. }]);
    if !is_removal && found.bundle.is_some_and(|bundle| plan::is_in_failing_store(view, bundle)) {
        return None;
    }
    let command = cluster.command_for(view, found, changes.to_vec()).await;
    command.inspect_err(|error| tracing::warn!(%error, "cannot change older voicemail")).ok()
}
