//! The files with which a seller collects SEPA direct debits through its own bank.

use std::sync::Arc;

use axum::response::Response;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{JsonRequest, WriteRequest, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query};
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::commerce::debit::{CollectionBody, CollectionPreviewView, CollectionView};
use tandem_api_core::workers::blocking;
use tandem_billing::collection_file;
use tandem_state::Reply;
use tandem_state::command::IdempotencyKey;
use tandem_state::commerce::debit::{CollectionAction, CollectionPlan, CollectionRequest, Debits};
use tandem_state::commerce::{Action, PaymentState};
use utoipa::IntoParams;

use super::bank::owner_of;
use super::mandates::parse_day;
use crate::billing::invoices::download;
use crate::commerce::record_id;

type CollectionResult = Result<JsonResponse<CollectionView>, Problem>;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::RESELLER, BodyLimit::None, ListKind::Paged);
    table.route(handler!(preview), Access::RESELLER, BodyLimit::None, ListKind::No);
    table.route(handler!(create), Access::RESELLER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(file), Access::RESELLER, BodyLimit::None, ListKind::No);
    table.route(handler!(confirm), Access::RESELLER, BodyLimit::None, ListKind::No);
    table.route(handler!(cancel), Access::RESELLER, BodyLimit::None, ListKind::No);
}

/// List collection files
///
/// Returns the caller's files of SEPA direct debits, newest first. A file is kept for 400 days.
#[utoipa::path(get, path = "/v1/debit-collections", tag = "money", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<CollectionView>)))]
pub(crate) async fn list(list: Listing) -> Listed {
    list.read(move |session, page| {
        let all = Debits::of(&session.view).collections(owner_of(session));
        let older = all.range(..page.after::<u64>()?.unwrap_or(u64::MAX)).rev();
        let (found, next_cursor) = page.paginate(older, |(id, _)| **id)?;
        let items = found.into_iter().filter_map(|(_, members)| CollectionView::of(members)).collect();
        Ok(List::<CollectionView> { items, next_cursor })
    })
    .await
}

#[derive(Debug, serde::Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct PreviewQuery {
    /// The issuer. It is required only if several of yours have `sepa`.
    #[param(example = "tandem-gmbh")]
    issuer: Option<String>,
    /// The collection date. If omitted, it is the first day that the notice period allows.
    #[param(example = "2027-01-22")]
    date: Option<String>,
    /// Also the invoices whose earlier debit has come back.
    #[serde(default)]
    retry: bool,
}

fn request_of(
    issuer: Option<String>,
    date: Option<&str>,
    retries: bool,
) -> Result<CollectionRequest, Problem> {
    let date = date.map(|text| parse_day("date", text)).transpose()?;
    Ok(CollectionRequest { issuer: issuer.unwrap_or_default(), date, retries })
}

/// Preview a collection
///
/// Returns the invoices that a collection file would debit now, and the customers that it would leave out.
#[utoipa::path(get, path = "/v1/debit-collection-preview", tag = "money", params(PreviewQuery, ReadConsistency),
    responses((status = 200, body = CollectionPreviewView)))]
pub(crate) async fn preview(
    api: Shared,
    session: Session,
    Query(query): Query<PreviewQuery>,
) -> Result<JsonResponse<CollectionPreviewView>, Problem> {
    let request = request_of(query.issuer, query.date.as_deref(), query.retry)?;
    let (state, owner, now) = (Arc::clone(&session.view), owner_of(&session), api.cluster.now());
    let read = move || {
        CollectionPlan::of(&state, owner, &request, now).map(|plan| CollectionPreviewView::of(&state, &plan))
    };
    Ok(session.respond(blocking(read).await??))
}

async fn act(
    api: &Api,
    session: &Session,
    key: Option<IdempotencyKey>,
    action: CollectionAction,
) -> CollectionResult {
    let (owner, is_new) = (owner_of(session), matches!(action, CollectionAction::Create(_)));
    let done = execute(api, session, key, Action::Collection(owner, action).into()).await?;
    let (Reply::Placed(id), state) = (done.reply, api.cluster.view()) else {
        return Err(Problem::internal());
    };
    let read = move || Debits::of(&state).collection(owner, id).map(|members| CollectionView::of(&members));
    let view = blocking(read).await??.ok_or_else(Problem::internal)?;
    Ok(if is_new {
        JsonResponse::created(done.position, view)
    } else {
        JsonResponse::ok(done.position, view)
    })
}

/// Make a collection file
///
/// Records a pending direct debit for each unpaid invoice of the caller's customers with a signed mandate, up to 1,000,
/// and sends each customer the advance notice. Download the file, and upload it to the bank. No invoice is in two
/// files, so a repeated request gets 409.
#[utoipa::path(post, path = "/v1/debit-collections", tag = "money", request_body = CollectionBody,
    responses((status = 201, body = CollectionView)))]
pub(crate) async fn create(
    api: Shared,
    JsonRequest { session, key, body }: JsonRequest<CollectionBody>,
) -> CollectionResult {
    let request = request_of(body.issuer, body.date.as_deref(), body.retry)?;
    act(&api, &session, key, CollectionAction::Create(request)).await
}

/// Download a collection file
///
/// Returns the message pain.008.001.08. Each download is the same file with the same message ID. A collection that is
/// cancelled, or one of whose customers has been deleted or moved, gets 409.
#[utoipa::path(get, path = "/v1/debit-collections/{id}/file", tag = "money",
    params(("id" = String, Path, description = "The collection's ID.", example = "1768469400000"), ReadConsistency),
    responses((status = 200, description = "The collection as pain.008", content_type = "application/xml")))]
pub(crate) async fn file(api: Shared, session: Session, Path(id): Path<String>) -> Result<Response, Problem> {
    // A node that lags could hand out a file that is cancelled.
    let (id, owner, state) =
        (record_id("collection", &id)?, owner_of(&session), api.consistent_view().await?);
    let write = move || {
        let members = Debits::of(&state).collection(owner, id)?;
        if members.iter().any(|(_, one)| one.state == PaymentState::Cancelled) {
            return Err(Problem::conflict("the collection is cancelled; make a new one"));
        }
        let written = collection_file::write(members.into_iter().map(|(_, payment)| payment));
        written.ok_or_else(|| Problem::conflict("some debits of the collection are no longer kept"))
    };
    let name = format!("{}.xml", collection_file::collection_reference(id));
    Ok(download(&name, "application/xml", blocking(write).await??.into()))
}

/// Confirm a collection
///
/// Books its pending debits on the collection date, for a seller that does not import statements. If a statement has
/// the money later, it counts once.
#[utoipa::path(post, path = "/v1/debit-collections/{id}/confirm", tag = "money",
    params(("id" = String, Path, description = "The collection's ID.", example = "1768469400000")),
    responses((status = 200, body = CollectionView)))]
pub(crate) async fn confirm(
    api: Shared,
    Path(id): Path<String>,
    WriteRequest { session, key }: WriteRequest,
) -> CollectionResult {
    act(&api, &session, key, CollectionAction::Confirm(record_id("collection", &id)?)).await
}

/// Cancel a collection
///
/// Cancels all of its debits, so that the next file has their invoices. Do this only if the bank has not got the file,
/// or has rejected it: Tandem cannot take a file back from the bank.
#[utoipa::path(post, path = "/v1/debit-collections/{id}/cancel", tag = "money",
    params(("id" = String, Path, description = "The collection's ID.", example = "1768469400000")),
    responses((status = 200, body = CollectionView)))]
pub(crate) async fn cancel(
    api: Shared,
    Path(id): Path<String>,
    WriteRequest { session, key }: WriteRequest,
) -> CollectionResult {
    act(&api, &session, key, CollectionAction::Cancel(record_id("collection", &id)?)).await
}
