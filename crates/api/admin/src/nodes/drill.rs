//! The end of a restore drill.

use tandem_api_core::api::Shared;
use tandem_api_core::change::{WriteRequest, write_audit_record};
use tandem_api_core::problem::Problem;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::views::nodes::recovery::RecoveryView;
use tandem_cluster::Reach;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(end), Access::OPERATOR, BodyLimit::None, ListKind::No);
}

/// End a restore drill
///
/// Lets a restored copy take its original's place: it registers its trunks, and starts its mail, webhooks, feeds and
/// payments. Stop the original first. This cannot be undone. A cluster that holds nothing back stays as it is.
#[utoipa::path(post, path = "/v1/cluster/drill/end", tag = "cluster", responses((status = 200, body = RecoveryView)))]
async fn end(api: Shared, change: WriteRequest) -> Result<JsonResponse<RecoveryView>, Problem> {
    if api.cluster.reach() < Reach::Everything {
        write_audit_record(&api, &change.session, change.key, "end the restore drill".to_owned()).await?;
        api.cluster.end_drill().map_err(Problem::unavailable)?;
    }
    Ok(JsonResponse::ok(api.cluster.applied(), api.cluster.status().await.recovery.into()))
}
