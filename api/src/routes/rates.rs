//! Imported price lists: versions of rate decks.

use std::time::Duration;

use serde::Deserialize;
use tandem_encoding::encode;
use tandem_state::billing::rates::{PriceChange, Rates};
use tandem_state::config::{ConfigChange, RateDeck, RateTable};
use tandem_state::{ClusterTime, Command, State, TenantId};
use utoipa::IntoParams;

use super::{Shared, blocking};
use crate::api::Api;
use crate::change::{Order, Upload, carry_out};
use crate::freshness::Freshness;
use crate::page::List;
use crate::problem::Problem;
use crate::query::{Path, Query};
use crate::rate_deck_import::{self, PriceList};
use crate::response::{Answer, Gone};
use crate::session::Session;
use crate::time::parse_rfc3339;
use crate::views::{PriceChangeView, RateImportView, RateVersionView};

/// How a price list is read.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct Import {
    /// From when on it counts (RFC 3339); at once when left out.
    #[param(format = DateTime)]
    since: Option<String>,
    /// Only say what would become of the prices.
    #[serde(default)]
    dry_run: bool,
    /// Which columns mean what, where their names don't tell: `per_minute=Rate USD,prefix=Ziffern`.
    #[serde(default)]
    map: String,
}

/// Versions that a deck keeps; the oldest goes when there are more.
const KEPT: usize = 12;
/// So much later a list counts that should count at once: by then all nodes have read it.
const READ_MS: u64 = 1_500;
/// Another node's cluster time may be so far behind.
const SKEW_MS: u64 = 100;
/// Changes that are listed.
const SHOWN: usize = 1_000;

/// Reads a price list in CSV and makes it a deck's version. All its rows are taken, or none.
#[utoipa::path(post, path = "/v1/rate-decks/{key}/versions", tag = "rate_decks",
    params(("key" = String, Path), Import), request_body(content = String, content_type = "text/csv"),
    responses((status = 200, body = RateImportView)))]
pub(crate) async fn import(
    api: Shared,
    Path(deck): Path<String>,
    Query(Import { since, dry_run, map }): Query<Import>,
    Upload { session, key, bytes, _place }: Upload,
) -> Result<Answer<RateImportView>, Problem> {
    session.operator()?;
    let currency = known(&session.view, &deck)?.currency.clone();
    let (now, is_at_once) = (api.cluster.now(), since.is_none());
    let since = match since.as_deref() {
        None => now.plus_ms(READ_MS),
        Some(text) => parse_rfc3339(text).ok_or_else(|| {
            Problem::bad_parameter("since", "not an RFC 3339 time such as 2027-01-01T00:00:00Z")
        })?,
    };
    if since < now {
        return Err(Problem::bad_parameter("since", "is over: calls were charged by another list then"));
    }
    let named: Vec<String> = map.split(',').filter(|pair| !pair.is_empty()).map(str::to_owned).collect();
    let PriceList { rates, unread } =
        blocking(move || rate_deck_import::read(&bytes, &named, &currency)).await??;
    let former = before(&api, &session.view, &deck, since).await?;
    let (rates, view) = blocking(move || {
        let rates = Rates::from_iter(rates);
        let view = compared(&rates, &former);
        (rates, view)
    })
    .await?;
    let rows = u32::try_from(rates.len()).unwrap_or(u32::MAX);
    let view = RateImportView { since: crate::time::rfc3339(since), rows, unread_columns: unread, ..view };
    if dry_run {
        return Ok(session.answer(view));
    }
    let file = api.cluster.keep_file(blocking(move || encode(&rates)).await?).await?;
    let table = RateTable { id: RateTable::id_of(&deck, since), deck: deck.clone(), since, rows, file };
    let mut changes = vec![ConfigChange::put("", table)];
    let in_force = session.view.rate_tables(&deck).filter(|table| table.since <= now);
    changes.extend(in_force.skip(KEPT).map(|old| ConfigChange::remove::<RateTable>("", &old.id)));
    let done = carry_out(&api, &session, key, Command::Configure { changes }).await?;
    if is_at_once {
        // The next call has its prices, and a rollback takes this version back.
        tokio::time::sleep(Duration::from_millis(since.plus_ms(SKEW_MS).since_ms(api.cluster.now()))).await;
    }
    Ok(Answer::ok(done.position, view))
}

fn known<'a>(view: &'a State, deck: &str) -> Result<&'a RateDeck, Problem> {
    let found = view.find::<RateDeck>(TenantId::PROVIDER, deck);
    found.ok_or_else(|| Problem::not_found(format!("no rate deck {deck}: make it by `tandem apply`")))
}

/// The prices that would hold at a time without the new ones.
async fn before(api: &Api, view: &State, deck: &str, at: ClusterTime) -> Result<Rates, Problem> {
    let Some(table) = view.rate_tables(deck).find(|table| table.since <= at) else {
        return Ok(known(view, deck)?.rates.iter().cloned().collect());
    };
    let bytes = api.cluster.file(table.file).await.map_err(|_| Problem::internal())?;
    let bytes =
        bytes.ok_or_else(|| Problem::unavailable("no node that answers has the former price list"))?;
    let rules = tandem_encoding::Rules(tandem_state::tables::NEWEST_APPLY_VERSION);
    blocking(move || tandem_encoding::decode(&bytes, rules)).await?.map_err(|_| Problem::internal())
}

fn compared(rates: &Rates, former: &Rates) -> RateImportView {
    let mut view = RateImportView::default();
    let mut changes: Vec<PriceChange> = Vec::new();
    for change in rates.changes(former) {
        let count = match (&change.before, &change.after) {
            (None, _) => &mut view.new,
            (_, None) => &mut view.ending,
            (Some(before), Some(after)) if after.is_dearer_than(before) => &mut view.dearer,
            (Some(_), Some(_)) => &mut view.cheaper,
        };
        *count += 1;
        if changes.len() < SHOWN {
            changes.push(change);
        }
    }
    view.changes = changes.iter().map(PriceChangeView::of).collect();
    view
}

/// The versions of a deck, the latest first.
#[utoipa::path(get, path = "/v1/rate-decks/{key}/versions", tag = "rate_decks",
    params(("key" = String, Path), Freshness), responses((status = 200, body = List<RateVersionView>)))]
pub(crate) async fn versions(
    api: Shared,
    session: Session,
    Path(deck): Path<String>,
) -> Result<Answer<List<RateVersionView>>, Problem> {
    session.operator()?;
    known(&session.view, &deck)?;
    let (mut has_begun, now) = (false, api.cluster.now());
    let version = |table: &RateTable| {
        let is_over = has_begun;
        has_begun |= table.since <= now;
        RateVersionView::of(table, is_over, has_begun)
    };
    let items = session.view.rate_tables(&deck).map(version).collect();
    Ok(session.answer(List { items, next_cursor: None }))
}

/// Takes a version back: the one before it counts again, for calls that begin from now on.
#[utoipa::path(delete, path = "/v1/rate-decks/{key}/versions/{version}", tag = "rate_decks",
    params(("key" = String, Path), ("version" = String, Path)),
    responses((status = 204, description = "it is taken back")))]
pub(crate) async fn remove(
    api: Shared,
    Path((deck, version)): Path<(String, String)>,
    Order { session, key }: Order,
) -> Result<Gone, Problem> {
    session.operator()?;
    let since =
        version.parse().map(ClusterTime).map_err(|_| Problem::not_found(format!("no version {version}")))?;
    let changes = vec![ConfigChange::remove::<RateTable>("", RateTable::id_of(&deck, since))];
    let done = carry_out(&api, &session, key, Command::Configure { changes }).await?;
    Ok(Gone { position: done.position })
}
