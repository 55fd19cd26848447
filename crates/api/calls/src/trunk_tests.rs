//! Trunk tests: real calls through a trunk to a DID of this cluster.

use axum::http::StatusCode;
use tandem_api_core::api::Shared;
use tandem_api_core::change::{JsonRequest, execute};
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::List;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::{NewTrunkTestView, TrunkTestView};
use tandem_state::command::IntegrationAction;
use tandem_state::config::Trunk;
use tandem_state::trunks::test_runs::{TestAction, TestOrder};
use tandem_state::{ClusterTime, Reply, State, TenantId};

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(begin_trunk_test), Access::OPERATOR, BodyLimit::SMALL, ListKind::No);
    table.route(handler!(list_trunk_tests), Access::OPERATOR, BodyLimit::None, ListKind::Whole);
}

/// Newest first.
fn tests_of(view: &State, name: &str, now: ClusterTime) -> Result<Vec<TrunkTestView>, Problem> {
    let trunk = view.find::<Trunk>(TenantId::PROVIDER, name);
    let trunk = trunk.ok_or_else(|| Problem::not_found(format!("no trunk {name}")))?;
    let runs = view.trunks.tests().get(name).into_iter().flat_map(|history| &history.runs);
    let mut tests: Vec<TrunkTestView> = runs.map(|run| TrunkTestView::of(view, name, run, now)).collect();
    tests.first_mut().into_iter().for_each(|newest| newest.paused = view.is_trunk_test_paused(trunk, now));
    Ok(tests)
}

/// Test a trunk
///
/// Starts a test that places real calls through the trunk to a DID of this cluster, from each node. The carrier may
/// charge for them. The test takes up to two minutes; list the trunk's tests for its progress and results. Other calls
/// to the DID reach their usual destination.
#[utoipa::path(post, path = "/v1/trunks/{key}/tests", tag = "calls", params(("key" = String, Path)),
    request_body = NewTrunkTestView, responses((status = 202, body = TrunkTestView)))]
pub(crate) async fn begin_trunk_test(
    api: Shared,
    Path(trunk): Path<String>,
    JsonRequest { session, key, body }: JsonRequest<NewTrunkTestView>,
) -> Result<JsonResponse<TrunkTestView>, Problem> {
    let order = TestOrder { did: body.did, via: body.via, is_quick: body.quick, is_scheduled: false };
    let begin = IntegrationAction::TrunkTest(trunk.clone(), Box::new(TestAction::Begin(order)));
    let done = execute(&api, &session, key, begin.into()).await?;
    let tests = tests_of(&api.cluster.view(), &trunk, api.cluster.now())?;
    let begun = tests.into_iter().find(|test| done.reply == Reply::Placed(test.id));
    Ok(JsonResponse::new(
        StatusCode::ACCEPTED,
        done.position,
        begun.ok_or_else(|| Problem::not_applied(done.position))?,
    ))
}

/// List a trunk's tests
///
/// Returns the trunk's last five tests, newest first.
#[utoipa::path(get, path = "/v1/trunks/{key}/tests", tag = "calls", params(("key" = String, Path)),
    responses((status = 200, body = List<TrunkTestView>)))]
pub(crate) async fn list_trunk_tests(
    api: Shared,
    session: Session,
    Path(trunk): Path<String>,
    list: Listing,
) -> Listed {
    list.whole(tests_of(&session.view, &trunk, api.cluster.now())?).await
}
