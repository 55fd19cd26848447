//! The links of line tests, as staff and resellers manage them.

mod prospect;

use serde::Deserialize;
use tandem_api_core::api::Shared;
use tandem_api_core::change::{JsonRequest, WriteRequest, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::idempotency::Repeatable;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::token;
use tandem_api_core::views::phones::line_test::LineTestView;
use tandem_state::line_test::{LineTest, LineTestAction};
use tandem_state::{ClusterTime, Principal, TenantId};
use utoipa::ToSchema;

const CALLS: u32 = 20;
const VALID_S: u64 = 7 * 24 * 3_600;
const VALID_S_MAX: u64 = 30 * 24 * 3_600;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::RESELLER, BodyLimit::None, ListKind::Paged);
    table.route(handler!(create), Access::RESELLER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(show), Access::RESELLER, BodyLimit::None, ListKind::No);
    table.route(handler!(remove), Access::RESELLER, BodyLimit::None, ListKind::No);
    prospect::add_to(table);
}

/// A request for a line test's link.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct LineTestBody {
    /// Prospect. The company or site whose line is tested. The prospect sees it. Example: `"Baker Street Bakery"`.
    name: String,
    /// Calls. The most simultaneous calls that a run tries, from 1 to 100. If omitted, 20. Example: `20`.
    calls: Option<u32>,
    /// Validity. Seconds until the link expires, for at most 30 days. If omitted, 7 days. Example: `604800`.
    valid_s: Option<u64>,
}

/// List line tests
///
/// Returns the links with their newest results, newest link first. A reseller sees only its own.
#[utoipa::path(get, path = "/v1/line-tests", tag = "line_tests", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<LineTestView>)))]
async fn list(list: Listing) -> Listed {
    list.read(move |session, page| {
        let (view, after) = (&session.view, page.after::<(ClusterTime, String)>()?);
        let follows = |created, id| after.as_ref().is_none_or(|(at, last)| (created, id) < (*at, last));
        let links = view.line_tests.by_id().iter();
        let mut links: Vec<_> =
            links.filter(|(id, link)| is_visible(session, link) && follows(link.created, *id)).collect();
        links.sort_by_key(|(id, link)| std::cmp::Reverse((link.created, *id)));
        let (found, next_cursor) =
            page.paginate(links.into_iter(), |(id, link)| (link.created, String::clone(id)))?;
        let items = found.into_iter().map(|(id, link)| LineTestView::of(view, id, link, true)).collect();
        Ok(List { items, next_cursor })
    })
    .await
}

/// Create a line test
///
/// Returns a link with which a prospect measures a connection, without a login. The link appears only in this response.
#[utoipa::path(post, path = "/v1/line-tests", tag = "line_tests", request_body = LineTestBody,
    responses((status = 201, body = LineTestView)))]
async fn create(
    api: Shared,
    _: Repeatable,
    JsonRequest { session, key, body }: JsonRequest<LineTestBody>,
) -> Result<JsonResponse<LineTestView>, Problem> {
    let secret = random_hex::<16>()?;
    let (id, link) = (id_of(&secret), new_link(&session, &body, &secret)?);
    let done = execute(&api, &session, key, LineTestAction::Create(id.clone(), link).into()).await?;
    let view = api.cluster.view();
    let link = view.line_tests.by_id().get(&id).ok_or_else(|| {
        Problem::conflict(
            "an earlier request with this Idempotency-Key made the link; remove it, and create another",
        )
    })?;
    let mut shown = LineTestView::of(&view, &id, link, false);
    shown.url = Some(format!("{}/line-test/{secret}", api.cluster.public_url()));
    Ok(JsonResponse::created(done.position, shown))
}

fn new_link(session: &Session, body: &LineTestBody, secret: &str) -> Result<LineTest, Problem> {
    let valid_s = body.valid_s.unwrap_or(VALID_S);
    if !(1..=VALID_S_MAX).contains(&valid_s) {
        return Err(Problem::invalid(
            "valid_s",
            format!("valid_s must be 1 to {VALID_S_MAX}, which is 30 days"),
        ));
    }
    if body.name.chars().any(char::is_control) {
        return Err(Problem::invalid("name", "name must be one line of text"));
    }
    Ok(LineTest {
        owner: if session.is_operator() { TenantId::PROVIDER } else { session.identity.owner },
        name: body.name.trim().to_owned(),
        hash: token::hash(secret),
        created_by: if let Principal::Token(name) = session.principal() { name } else { String::new() },
        expires: session.view.time.plus_ms(valid_s * 1_000),
        calls: body.calls.unwrap_or(CALLS),
        ..LineTest::default()
    })
}

/// Get a line test
///
/// Returns the link's last ten runs, each with the steps of its ramp and the timeline of a long probe.
#[utoipa::path(get, path = "/v1/line-tests/{id}", tag = "line_tests", params(("id" = String, Path), ReadConsistency),
    responses((status = 200, body = LineTestView)))]
async fn show(session: Session, Path(id): Path<String>) -> Result<JsonResponse<LineTestView>, Problem> {
    let link = session.view.line_tests.by_id().get(&id).filter(|link| is_visible(&session, link));
    let link = link.ok_or_else(|| unknown(&id))?;
    Ok(session.respond(LineTestView::of(&session.view, &id, link, false)))
}

/// Remove a line test
///
/// The link stops working, and its results are deleted. A running test ends with its next sample.
#[utoipa::path(delete, path = "/v1/line-tests/{id}", tag = "line_tests", params(("id" = String, Path)),
    responses((status = 204, description = "The line test is removed")))]
async fn remove(
    api: Shared,
    Path(id): Path<String>,
    WriteRequest { session, key }: WriteRequest,
) -> Result<NoContent, Problem> {
    let view = api.consistent_view().await?;
    // A repeated request finds no link, and gets its first result.
    if !view.line_tests.by_id().get(&id).map_or(key.is_some(), |link| is_visible(&session, link)) {
        return Err(unknown(&id));
    }
    let done = execute(&api, &session, key, LineTestAction::Remove(id).into()).await?;
    Ok(NoContent { position: done.position })
}

fn is_visible(session: &Session, link: &LineTest) -> bool {
    session.is_operator() || link.owner == session.identity.owner
}

fn unknown(id: &str) -> Problem {
    Problem::not_found(format!("no line test {id}"))
}

/// A link's ID is the beginning of its secret's hash.
fn id_of(secret: &str) -> String {
    token::hex(token::hash(secret).get(..8).unwrap_or_default())
}

fn random_hex<const BYTES: usize>() -> Result<String, Problem> {
    let mut bits = [0; BYTES];
    getrandom::fill(&mut bits).map_err(|_| Problem::internal())?;
    Ok(token::hex(&bits))
}
