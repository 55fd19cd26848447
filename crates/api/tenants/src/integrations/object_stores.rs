//! The test of an object store, backups on request, and the alerts about both.

use std::time::Duration;

use serde::Serialize;
use tandem_api_core::api::Shared;
use tandem_api_core::change::{WriteRequest, execute, write_audit_record};
use tandem_api_core::idempotency::Repeatable;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_integrations::buckets::Bucket;
use tandem_state::IntegrationAction;
use tandem_state::object_store::ObjectStoreAction;
use utoipa::ToSchema;

/// Shorter than the API's own timeout.
const TEST_TIMEOUT: Duration = Duration::from_secs(20);

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(try_store), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(request_backup), Access::OPERATOR, BodyLimit::None, ListKind::No);
}

/// The result of an object store's test.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct ObjectStoreTest {
    /// Error. The step that failed and its cause, or null if the test passed.
    /// Example: `"cannot list the bucket: the bucket does not exist"`.
    error: Option<String>,
}

/// Test an object store
///
/// Lists the bucket from this node. Unless the store is read-only, also writes, reads and deletes a small object.
#[utoipa::path(post, path = "/v1/object-stores/{key}/test", tag = "cluster", params(("key" = String, Path)),
    responses((status = 200, body = ObjectStoreTest)))]
async fn try_store(
    api: Shared,
    _: Repeatable,
    Path(name): Path<String>,
    WriteRequest { session, .. }: WriteRequest,
) -> Result<JsonResponse<ObjectStoreTest>, Problem> {
    let store = session.view.object_store(&name);
    let store = store.ok_or_else(|| Problem::not_found(format!("no object store {name}")))?;
    let unique = format!("{}-{}", api.cluster.node_id(), api.cluster.now().0);
    let error = match Bucket::open(api.egress.http(), store) {
        Ok(bucket) => {
            let result = tokio::time::timeout(TEST_TIMEOUT, bucket.test(store.read_only, &unique)).await;
            result
                .unwrap_or_else(|_| Err("the test timed out".to_owned().into()))
                .err()
                .map(|error| error.text)
        }
        Err(error) => Some(error.text),
    };
    Ok(session.respond(ObjectStoreTest { error }))
}

/// Back up to an object store now
///
/// Asks the leader for a backup before the next scheduled one. The store's `backup_due` is true until it is done.
#[utoipa::path(post, path = "/v1/object-stores/{key}/backup", tag = "cluster", params(("key" = String, Path)),
    responses((status = 204, description = "The backup is requested")))]
async fn request_backup(
    api: Shared,
    Path(name): Path<String>,
    WriteRequest { session, key }: WriteRequest,
) -> Result<NoContent, Problem> {
    let request = IntegrationAction::ObjectStore(name.clone(), ObjectStoreAction::RequestBackup);
    let done = execute(&api, &session, key, request.into()).await?;
    write_audit_record(&api, &session, None, format!("request a backup to object store {name}")).await?;
    Ok(NoContent { position: done.position })
}
