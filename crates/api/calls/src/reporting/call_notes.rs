//! Notes and outcome codes on any call. They are records of the archive's queue log, so they are erased, expire and
//! move with the call's CDRs.

use std::collections::BTreeSet;

use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{JsonRequest, execute};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::NoContent;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::reporting::interaction::CallNoteView;
use tandem_api_core::workers::blocking;
use tandem_cluster::archive::{Archive, ArchiveError, Interaction};
use tandem_state::queues::QueueAction;
use tandem_state::queues::log::{CallNote, QueueEntry, QueueRecord};
use tandem_state::{InteractionId, TenantId, message};
use utoipa::ToSchema;

use super::interactions;

const OUTCOME_BYTES_MAX: usize = 64;
const NOTE_BYTES_MAX: usize = 2_000;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(set_note), Access::USER, BodyLimit::JSON, ListKind::No);
}

/// Your note on a call.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
struct CallNoteBody {
    /// Outcome code. One line of up to 64 bytes. Example: `"quote sent"`.
    outcome: String,
    /// Note. Up to 2,000 bytes. Example: `"Wants a call on Monday"`.
    note: String,
}

impl CallNoteBody {
    fn check(&self) -> Result<(), Problem> {
        if self.outcome.len() > OUTCOME_BYTES_MAX || self.outcome.contains(char::is_control) {
            let why = message!(
                bad_line(least = 0, most = OUTCOME_BYTES_MAX),
                "must be one line of {least} to {most} bytes"
            );
            return Err(Problem::invalid("outcome", why));
        }
        if self.note.len() > NOTE_BYTES_MAX {
            return Err(Problem::invalid(
                "note",
                message!(too_long(most = NOTE_BYTES_MAX), "is longer than {most} bytes"),
            ));
        }
        Ok(())
    }
}

/// The login, the extension or the token that owns the session's notes.
fn author(session: &Session) -> &str {
    let identity = &session.identity;
    [&identity.email, &identity.extension]
        .into_iter()
        .find(|one| !one.is_empty())
        .unwrap_or(&session.token_id)
}

/// The notes on a call that the session may see.
pub(super) fn of(
    archive: &Archive,
    session: &Session,
    tenant: TenantId,
    call: &Interaction,
) -> Result<Vec<CallNoteView>, ArchiveError> {
    let view = |note: CallNote| CallNoteView {
        at: note.written_at.rfc3339(),
        own: note.author == author(session),
        author: if note.author_name.is_empty() { note.author } else { note.author_name },
        outcome: note.outcome,
        note: note.text,
    };
    Ok(archive.call_notes(tenant, call.id, call.start..call.end.plus_ms(1))?.into_iter().map(view).collect())
}

/// Write a note on a call
///
/// Stores your outcome code and note for a call that has ended, in place of your earlier ones. An empty body removes
/// them. Everybody who sees the call sees its notes. Users can note only their own calls.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/interactions/{id}/note", tag = "cdrs",
    params(("tenant" = String, Path), ("id" = String, Path)), request_body = CallNoteBody,
    responses((status = 204, description = "The note is stored")))]
async fn set_note(
    api: Shared,
    Path((tenant, id)): Path<(String, String)>,
    JsonRequest { session, key, body }: JsonRequest<CallNoteBody>,
) -> Result<NoContent, Problem> {
    let (tenant, _) = session.tenant(&tenant)?;
    let id = id.parse::<InteractionId>().map_err(|_| interactions::unknown())?;
    body.check()?;
    let (own, reader) = (Api::clone(&api), session.clone());
    let call = blocking(move || interactions::find(&own.cluster.archive().history()?, &reader, tenant, id))
        .await??;
    let parties =
        call.cdrs.iter().flat_map(|cdr| [&cdr.from.number, &cdr.to.number]).chain([&call.from.number]);
    let note = CallNote {
        interaction: id,
        written_at: api.cluster.now(),
        author: author(&session).to_owned(),
        author_name: session.identity.name.clone(),
        parties: BTreeSet::from_iter(parties.filter(|number| !number.is_empty()))
            .into_iter()
            .cloned()
            .collect(),
        outcome: body.outcome.trim().to_owned(),
        text: body.note.trim().to_owned(),
    };
    let agent =
        if session.identity.owner == tenant { session.identity.extension.clone() } else { String::new() };
    let record = QueueRecord { tenant, at: call.start, agent, entry: QueueEntry::Note(Box::new(note)) };
    let done = execute(&api, &session, key, QueueAction::Archive(vec![record]).of(tenant)).await?;
    Ok(NoContent { position: done.position })
}
