//! Brings over the recordings, voicemail and faxes that only a salvaged node has. The rows come first. The cluster then
//! lists the files that it lacks, whatever refers to them.

use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::Upload;
use tandem_api_core::problem::Problem;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::stored_audio;
use tandem_api_core::views::SalvageView;
use tandem_api_core::workers::blocking;
use tandem_state::bounds::FILE_MAX;
use tandem_state::config::{AnyResource, ConfigChange};
use tandem_state::speech::{AudioKey, AudioKind};
use tandem_state::{Cause, Cdr, Command};

pub(super) fn add_to(table: &mut RouteTable) {
    let limit = BodyLimit::File(usize::try_from(FILE_MAX).unwrap_or(usize::MAX));
    table.route(handler!(salvage_file), Access::OPERATOR, limit, ListKind::No);
}

/// Call this before the node's CDRs are imported. If the cluster has seen a call end, it has had that call's audio too,
/// and has deleted it since. That does not hold if the node has seen the call end under another owner, as `ends` shows.
pub(super) async fn add_if_new(
    api: &Api,
    session: &Session,
    (change, ends): (ConfigChange, &[Cdr]),
    report: &mut SalvageView,
) -> Result<(), Problem> {
    let (name, kind, id, call, file) = match &change {
        ConfigChange::Put { tenant, resource: AnyResource::Recording(one) } => {
            (tenant, AudioKind::Recording, &one.id, one.call, one.sound)
        }
        ConfigChange::Put { tenant, resource: AnyResource::VoicemailMessage(one) } => {
            (tenant, AudioKind::Voicemail, &one.id, one.call, one.sound)
        }
        _ => return Err(Problem::invalid("audio", "must have only recordings and messages")),
    };
    let left = |why: String| format!("{name}/{id}, the file {file}: {why}");
    let Some((tenant, _)) = session.view.tenant_by_name(name) else {
        report.audio_left.push(left("its tenant does not exist here".to_owned()));
        return Ok(());
    };
    let (archive, end) = (api.cluster.archive(), ends.iter().find(|cdr| cdr.call == call));
    let is_same_end = |cdr: &Cdr| {
        cdr.cause != Cause::NodeLost && end.is_none_or(|end| (end.node, end.epoch) == (cdr.node, cdr.epoch))
    };
    if stored_audio::lookup(api, session, AudioKey::new(tenant, kind, id)).await?.is_some()
        || blocking(move || archive.cdrs_of_call(call)).await??.iter().any(is_same_end)
    {
        return Ok(());
    }
    let command = Command::Configure { changes: vec![change.clone()] };
    match api.cluster.propose(session.principal(), None, command).await?.outcome {
        Ok(_) => report.audio_imported += 1,
        Err(refusal) => report.audio_left.push(left(refusal.to_string())),
    }
    Ok(())
}

/// Store a salvaged file
///
/// Stores one of the `lost_files` that the response to a salvage lists. A file that nothing refers to is deleted after
/// an hour. `tandem salvage` uses this route.
#[utoipa::path(post, path = "/v1/cluster/salvage/files", tag = "cluster",
    request_body(content = Vec<u8>, content_type = "application/octet-stream"),
    responses((status = 200, body = SalvageView)))]
async fn salvage_file(api: Shared, upload: Upload) -> Result<JsonResponse<SalvageView>, Problem> {
    api.cluster.store_file(upload.bytes).await?;
    Ok(JsonResponse::ok(api.cluster.applied(), SalvageView::default()))
}
