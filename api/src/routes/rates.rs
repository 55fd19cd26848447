//! Rate deck versions: CSV import, listing and rollback.

use std::time::Duration;

use serde::Deserialize;
use tandem_encoding::encode;
use tandem_state::billing::rates::{PriceChange, Rates};
use tandem_state::config::{ConfigChange, RateDeck, RateTable};
use tandem_state::{ClusterTime, Command, State, TenantId};
use utoipa::IntoParams;

use super::{Shared, blocking};
use crate::api::Api;
use crate::change::{Upload, WriteRequest, execute};
use crate::freshness::ReadConsistency;
use crate::page::List;
use crate::problem::Problem;
use crate::query::{Path, Query};
use crate::rate_deck_import::{self, ParsedRateDeck};
use crate::response::{JsonResponse, NoContent};
use crate::session::Session;
use crate::time::parse_rfc3339;
use crate::views::{PriceChangeView, RateImportView, RateVersionView};

/// Options for a rate deck import.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct ImportOptions {
    /// When the rates take effect (RFC 3339). It must not be in the past. If omitted, they are in effect when the
    /// request returns.
    #[param(format = DateTime)]
    since: Option<String>,
    /// Report the price changes without importing.
    #[serde(default)]
    dry_run: bool,
    /// Comma-separated mappings for headers that Tandem does not recognise, such as `per_minute=Rate
    /// USD,prefix=Digits`. Use `ignore=HEADER` to skip a column.
    #[serde(default)]
    map: String,
}

/// Current and past versions that an import keeps. It deletes the older ones.
const VERSIONS_KEPT: usize = 12;
/// Delay before an immediate import takes effect, so that all nodes have loaded it.
const LOAD_DELAY_MS: u64 = 1_500;
/// How far another node's cluster time may lag.
const SKEW_MS: u64 = 100;
/// Maximum number of price changes in the response.
const CHANGES_SHOWN_MAX: usize = 1_000;

/// Import rates from CSV
///
/// Creates a new version of the rate deck, and returns how its prices differ from those that it replaces. The file
/// needs a header row, and its columns can be in any order. One invalid row rejects the whole file.
#[utoipa::path(post, path = "/v1/rate-decks/{key}/versions", tag = "rate_decks",
    params(("key" = String, Path), ImportOptions), request_body(content = String, content_type = "text/csv"),
    responses((status = 200, body = RateImportView)))]
pub(crate) async fn import(
    api: Shared,
    Path(deck): Path<String>,
    Query(ImportOptions { since, dry_run, map }): Query<ImportOptions>,
    Upload { session, key, bytes, _permit }: Upload,
) -> Result<JsonResponse<RateImportView>, Problem> {
    session.require_operator()?;
    let currency = find_deck(&session.view, &deck)?.currency.clone();
    let (now, is_immediate) = (api.cluster.now(), since.is_none());
    let since = match since.as_deref() {
        None => now.plus_ms(LOAD_DELAY_MS),
        Some(text) => parse_rfc3339(text).ok_or_else(|| {
            Problem::bad_parameter("since", "expected an RFC 3339 time such as 2027-01-01T00:00:00Z")
        })?,
    };
    if since < now {
        return Err(Problem::bad_parameter(
            "since",
            "since must not be in the past: earlier calls were already rated",
        ));
    }
    let mappings: Vec<String> = map.split(',').filter(|pair| !pair.is_empty()).map(str::to_owned).collect();
    let ParsedRateDeck { rates, ignored_columns } =
        blocking(move || rate_deck_import::read(&bytes, &mappings, &currency)).await??;
    let previous = rates_before(&api, &session.view, &deck, since).await?;
    let (rates, view) = blocking(move || {
        let rates = Rates::from_iter(rates);
        let view = diff(&rates, &previous);
        (rates, view)
    })
    .await?;
    let rows = u32::try_from(rates.len()).unwrap_or(u32::MAX);
    let view =
        RateImportView { since: crate::time::rfc3339(since), rows, unread_columns: ignored_columns, ..view };
    if dry_run {
        return Ok(session.respond(view));
    }
    let file = api.cluster.store_file(blocking(move || encode(&rates)).await?).await?;
    let table = RateTable { id: RateTable::id_of(&deck, since), deck: deck.clone(), since, rows, file };
    let mut changes = vec![ConfigChange::put("", table)];
    let in_force = session.view.rate_tables(&deck).filter(|table| table.since <= now);
    changes.extend(in_force.skip(VERSIONS_KEPT).map(|old| ConfigChange::remove::<RateTable>("", &old.id)));
    let done = execute(&api, &session, key, Command::Configure { changes }).await?;
    if is_immediate {
        // Wait until the version is in effect, so that the next call uses it and a rollback withdraws it.
        tokio::time::sleep(Duration::from_millis(since.plus_ms(SKEW_MS).since_ms(api.cluster.now()))).await;
    }
    Ok(JsonResponse::ok(done.position, view))
}

fn find_deck<'a>(view: &'a State, deck: &str) -> Result<&'a RateDeck, Problem> {
    let found = view.find::<RateDeck>(TenantId::PROVIDER, deck);
    found.ok_or_else(|| Problem::not_found(format!("no rate deck {deck}; create it with `tandem apply`")))
}

/// The rates that would apply at `at` without this import.
async fn rates_before(api: &Api, view: &State, deck: &str, at: ClusterTime) -> Result<Rates, Problem> {
    let Some(table) = view.rate_tables(deck).find(|table| table.since <= at) else {
        return Ok(find_deck(view, deck)?.rates.iter().cloned().collect());
    };
    let bytes = api.cluster.file(table.file).await.map_err(|_| Problem::internal())?;
    let bytes = bytes
        .ok_or_else(|| Problem::unavailable("no reachable node has the previous version of the rate deck"))?;
    let apply_version = tandem_encoding::ApplyVersion(tandem_state::tables::NEWEST_APPLY_VERSION);
    blocking(move || tandem_encoding::decode(&bytes, apply_version)).await?.map_err(|_| Problem::internal())
}

fn diff(rates: &Rates, previous: &Rates) -> RateImportView {
    let mut view = RateImportView::default();
    let mut changes: Vec<PriceChange> = Vec::new();
    for change in rates.changes(previous) {
        let count = match (&change.before, &change.after) {
            (None, _) => &mut view.new,
            (_, None) => &mut view.ending,
            (Some(before), Some(after)) if after.costs_more_than(before) => &mut view.dearer,
            (Some(_), Some(_)) => &mut view.cheaper,
        };
        *count += 1;
        if changes.len() < CHANGES_SHOWN_MAX {
            changes.push(change);
        }
    }
    view.changes = changes.iter().map(PriceChangeView::of).collect();
    view
}

/// List a rate deck's versions
///
/// Returns the imported versions, latest first.
#[utoipa::path(get, path = "/v1/rate-decks/{key}/versions", tag = "rate_decks",
    params(("key" = String, Path), ReadConsistency), responses((status = 200, body = List<RateVersionView>)))]
pub(crate) async fn versions(
    api: Shared,
    session: Session,
    Path(deck): Path<String>,
) -> Result<JsonResponse<List<RateVersionView>>, Problem> {
    session.require_operator()?;
    find_deck(&session.view, &deck)?;
    let (mut has_begun, now) = (false, api.cluster.now());
    let version = |table: &RateTable| {
        let is_over = has_begun;
        has_begun |= table.since <= now;
        RateVersionView::of(table, is_over, has_begun)
    };
    let items = session.view.rate_tables(&deck).map(version).collect();
    Ok(session.respond(List { items, next_cursor: None }))
}

/// Withdraw a rate deck version
///
/// Rolls back an import. If the version is in effect, the previous one applies again to new calls.
#[utoipa::path(delete, path = "/v1/rate-decks/{key}/versions/{version}", tag = "rate_decks",
    params(("key" = String, Path), ("version" = String, Path)),
    responses((status = 204, description = "The version is withdrawn")))]
pub(crate) async fn remove(
    api: Shared,
    Path((deck, version)): Path<(String, String)>,
    WriteRequest { session, key }: WriteRequest,
) -> Result<NoContent, Problem> {
    session.require_operator()?;
    let since =
        version.parse().map(ClusterTime).map_err(|_| Problem::not_found(format!("no version {version}")))?;
    let changes = vec![ConfigChange::remove::<RateTable>("", RateTable::id_of(&deck, since))];
    let done = execute(&api, &session, key, Command::Configure { changes }).await?;
    Ok(NoContent { position: done.position })
}
