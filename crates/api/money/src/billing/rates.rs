//! Rate deck versions: import, listing and rollback.

mod legacy;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{Upload, WriteRequest, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::impact::Draft;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::List;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query};
use tandem_api_core::resale::owned;
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::time::{parse_rfc3339, rfc3339};
use tandem_api_core::views::{
    ImpactView, ImportColumnView, LaterVersionView, PriceChangeView, RateImportView, RateVersionView,
};
use tandem_api_core::workers::blocking;
use tandem_encoding::encode;
use tandem_sheets::rates::{RateSheet, Target, Version};
use tandem_sheets::{ImportError, Limits, Mapping};
use tandem_state::billing::rates::{PriceChange, Rates};
use tandem_state::config::{ConfigChange, Kind, RateDeck, RateTable, Reference, Resource};
use tandem_state::{ClusterTime, Command, FileHash, Message, State, TenantId, message};
use utoipa::IntoParams;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(import), Access::RESELLER, BodyLimit::Table, ListKind::No);
    table.route(handler!(versions), Access::RESELLER, BodyLimit::None, ListKind::Whole);
    table.route(handler!(remove), Access::RESELLER, BodyLimit::None, ListKind::No);
}

/// Options for a rate deck import.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct ImportOptions {
    /// When the rates take effect (RFC 3339). If omitted, they are in effect when the request returns. A past time
    /// corrects the carrier costs of the calls since then, in CDRs and reports. It changes no tenant's charges.
    #[param(format = DateTime)]
    since: Option<String>,
    /// Report the price changes and their effect on recent calls, without importing.
    #[serde(default)]
    dry_run: bool,
    /// Comma-separated mappings of a field to a column's header or number, such as `per_minute=Rate USD,prefix=2`. Use
    /// `ignore=HEADER` to skip a column. If omitted, the deck's `import_map` applies.
    #[serde(default)]
    map: String,
    /// Save `map` as the deck's `import_map`, for later imports.
    #[serde(default)]
    save_map: bool,
}

/// Options for the withdrawal of a version.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct WithdrawOptions {
    /// Withdraw the version even if that leaves a deck that is in use without rates.
    #[serde(default)]
    force: bool,
}

/// Current and past versions that an import keeps. It deletes the older ones, unless they are backdated.
const VERSIONS_KEPT: usize = 12;
/// The same for a reseller's import. Every node holds every version in memory.
const RESELLER_VERSIONS_KEPT: usize = 1;
/// The most future versions that a reseller's import may leave in a deck.
const RESELLER_SCHEDULED_MAX: usize = 3;
/// Delay before an immediate import takes effect, so that all nodes have loaded it.
const LOAD_DELAY_MS: u64 = 1_500;
/// How far another node's cluster time may lag.
const SKEW_MS: u64 = 100;
/// Maximum number of price changes in the response.
const CHANGES_SHOWN_MAX: usize = 1_000;
/// Maximum number of ignored columns in the response.
const IGNORED_COLUMNS_MAX: usize = 20;

const BACKDATED: &str = "the rates are backdated: past calls get their carrier costs from them, and tenants' charges \
    change only if you re-rate the calls";

/// Import rates
///
/// Creates a new version of the rate deck from a CSV, XLSX or ZIP file, and a further version for each later date in
/// its rows. Returns how the file was understood, and how its prices differ from those that it replaces. One invalid
/// row rejects the whole file, and so does an unread column that could change a price. A reseller imports only
/// into its own decks, and cannot backdate.
#[utoipa::path(post, path = "/v1/rate-decks/{key}/versions", tag = "rate_decks",
    params(("key" = String, Path), ImportOptions), request_body(content = String, content_type = "text/csv"),
    responses((status = 200, body = RateImportView)))]
pub(crate) async fn import(
    api: Shared,
    Path(deck): Path<String>,
    Query(options): Query<ImportOptions>,
    Upload { session, key, bytes }: Upload,
) -> Result<JsonResponse<RateImportView>, Problem> {
    check_managed(&session, &deck)?;
    let config = find_deck(&session.view, &deck)?;
    let since = effective_time(options.since.as_deref(), api.cluster.now())?;
    let mapping = Mapping::parse(&options.map).map_err(ImportError::from)?;
    let saved = options.save_map.then(|| save_mapping(&session.view, config, &mapping)).transpose()?;
    let mut sheet = read_sheet(&api, &session, config, (bytes, mapping, options.save_map), since).await?;
    if !session.is_operator() {
        let asked = options.since.is_some().then_some(since);
        check_resellers_dates(&session.view, &deck, &sheet, asked, api.cluster.now())?;
    }
    legacy::fit_to_cluster(&session.view, &mut sheet)?;
    if sheet.first.since < api.cluster.now() && options.since.is_some() {
        sheet.report.notes.push(BACKDATED.into());
    }
    sheet.report.notes.extend(scheduled_versions(&session.view, &deck, &sheet));
    let previous = rates_before(&api, &session.view, &deck, sheet.first.since).await?;
    let (view, sheet) = blocking(move || (preview(&sheet, &previous), sheet)).await?;
    if options.dry_run {
        let impact = impact_of(&api, &session, &deck, sheet).await?;
        return Ok(session.respond(RateImportView { impact, ..view }));
    }
    let is_immediate = options.since.is_none() && sheet.first.since == since;
    let (tables, loaded) = store(&api, &session.view, &deck, sheet, is_immediate).await?;
    let since = tables.first().map_or(since, |first| first.since);
    let is_backdated = tables.iter().any(|table| table.backdated_until.is_some());
    let is_replaced = |old: &RateTable| tables.iter().any(|table| table.id == old.id);
    let in_force = session.view.rate_tables(&deck).filter(|table| table.since <= api.cluster.now());
    // The costs of past calls are computed from a backdated version for as long as it exists.
    let is_needed = |old: &RateTable| old.backdated_until.is_some() && session.is_operator();
    let kept = if session.is_operator() { VERSIONS_KEPT } else { RESELLER_VERSIONS_KEPT };
    let old = in_force.skip(kept).filter(|old| !is_needed(old) && !is_replaced(old));
    let mut changes: Vec<ConfigChange> =
        tables.iter().map(|table| ConfigChange::put("", table.clone())).collect();
    changes.extend(old.map(|old| ConfigChange::remove::<RateTable>("", &old.id)));
    changes.extend(saved);
    let done = execute(&api, &session, key, Command::Configure { changes }).await?;
    if is_immediate || is_backdated {
        // Wait until the version is in effect, so that the next call uses it and a rollback withdraws it.
        tokio::time::sleep(Duration::from_millis(loaded.plus_ms(SKEW_MS).since_ms(api.cluster.now()))).await;
    }
    Ok(JsonResponse::ok(done.position, RateImportView { since: rfc3339(since), ..view }))
}

/// The effect of a sheet's versions on recent calls. `None` if this node handles no calls.
async fn impact_of(
    api: &Api,
    session: &Session,
    deck: &str,
    sheet: RateSheet,
) -> Result<Option<ImpactView>, Problem> {
    if api.switch.readiness().is_err() {
        return Ok(None);
    }
    let (at, mut changes, mut files) = (sheet.first.since, Vec::new(), Vec::new());
    for (nth, Version { since, rates }) in (0_u128..).zip(std::iter::once(sheet.first).chain(sheet.later)) {
        // The file is not stored, so any hash that no other file has will do.
        let mut file = FileHash([0; 32]);
        file.0.iter_mut().zip(nth.to_le_bytes()).for_each(|(byte, of_nth)| *byte = of_nth);
        let (id, rows) = (RateTable::id_of(deck, since), row_count(&rates));
        let table = RateTable { id, deck: deck.to_owned(), since, rows, file, backdated_until: None };
        changes.push(ConfigChange::put("", table));
        files.push((file, Arc::new(rates)));
    }
    Draft::of(session, changes)?.with_rates(files).impact(api, session, Some(at)).await.map(Some)
}

fn effective_time(since: Option<&str>, now: ClusterTime) -> Result<ClusterTime, Problem> {
    let bad = || Problem::bad_parameter("since", "expected an RFC 3339 time such as 2027-01-01T00:00:00Z");
    since.map_or(Ok(now.plus_ms(LOAD_DELAY_MS)), |since| parse_rfc3339(since).ok_or_else(bad))
}

/// Refuses a reseller's sheet that is backdated, or schedules too many versions. `asked` is the request's `since`.
fn check_resellers_dates(
    view: &State,
    deck: &str,
    sheet: &RateSheet,
    asked: Option<ClusterTime>,
    now: ClusterTime,
) -> Result<(), Problem> {
    if asked.is_some_and(|since| since < now) {
        return Err(Problem::bad_parameter(
            "since",
            "since must be in the future; leave it out to start at once",
        ));
    }
    let new = std::iter::once(&sheet.first).chain(&sheet.later).map(|version| version.since);
    let times = new.chain(view.rate_tables(deck).map(|table| table.since));
    let scheduled: BTreeSet<ClusterTime> =
        times.filter(|since| *since > now.plus_ms(LOAD_DELAY_MS)).collect();
    if scheduled.len() > RESELLER_SCHEDULED_MAX {
        return Err(Problem::conflict(message!(
            at_most(most = RESELLER_SCHEDULED_MAX),
            "the deck can have at most {RESELLER_SCHEDULED_MAX} future versions; withdraw one, or use \
                 fewer dates"
        )));
    }
    Ok(())
}

/// The change that makes a mapping the deck's `import_map`.
fn save_mapping(view: &State, deck: &RateDeck, mapping: &Mapping) -> Result<ConfigChange, Problem> {
    legacy::check_import_map(view)?;
    let deck = RateDeck { import_map: (!mapping.is_empty()).then(|| mapping.to_pairs()), ..deck.clone() };
    deck.check()?;
    Ok(ConfigChange::put("", deck))
}

/// Reads a file with the request's mapping. If that is empty and is not being saved, the deck's mapping applies.
async fn read_sheet(
    api: &Api,
    session: &Session,
    deck: &RateDeck,
    (bytes, mapping, is_saved): (Vec<u8>, Mapping, bool),
    since: ClusterTime,
) -> Result<RateSheet, Problem> {
    let saved = deck.import_map.as_ref().filter(|_| mapping.is_empty() && !is_saved);
    let mapping = saved.map_or(Ok(mapping), |pairs| Mapping::from_pairs(pairs)).map_err(ImportError::from)?;
    let note = saved.map(|pairs| {
        message!(saved_mapping(pairs), "the deck's saved mapping applies: {}", pairs.join(", "))
    });
    let previous = rates_before(api, &session.view, &deck.name, since).await?;
    let limits = if session.is_operator() { Limits::OPERATOR } else { Limits::of_tenant(bytes.len()) };
    let currency = deck.currency.clone();
    let read = move || {
        let target = Target { currency: &currency, since, previous: &previous };
        tandem_sheets::rates::read_within(&bytes, &mapping, target, limits)
    };
    let mut sheet = match blocking(read).await? {
        Ok(sheet) => sheet,
        Err(ImportError(causes)) => return Err(ImportError(causes.into_iter().chain(note).collect()).into()),
    };
    sheet.report.notes.extend(note);
    Ok(sheet)
}

/// One note for each version of an earlier import that will replace the sheet's rates.
fn scheduled_versions(view: &State, deck: &str, sheet: &RateSheet) -> Vec<Message> {
    let is_replaced = |table: &RateTable| sheet.later.iter().any(|version| version.since == table.since);
    let scheduled =
        view.rate_tables(deck).filter(|table| table.since > sheet.first.since && !is_replaced(table));
    let note = |table: &RateTable| {
        message!(
            version_scheduled(version = table.since.0.to_string()),
            "version {version} of an earlier import replaces these rates at {}",
            rfc3339(table.since)
        )
    };
    scheduled.map(note).collect()
}

/// Stores the file of each version. Returns the versions in order, and the time by which all nodes have loaded them.
async fn store(
    api: &Api,
    view: &State,
    deck: &str,
    sheet: RateSheet,
    is_immediate: bool,
) -> Result<(Vec<RateTable>, ClusterTime), Problem> {
    let began = api.cluster.now();
    let latest = sheet.later.first().map_or(u64::MAX, |next| next.since.0.saturating_sub(1));
    let mut stored = Vec::new();
    for Version { since, rates } in std::iter::once(sheet.first).chain(sheet.later) {
        stored.push((since, store_rates(api, rates).await?));
    }
    // A large file takes seconds to read and store, so the delay for loading it starts only now.
    let loaded = api.cluster.now().plus_ms(LOAD_DELAY_MS);
    if let Some((since, _)) = stored.first_mut().filter(|_| is_immediate) {
        *since = loaded.min(ClusterTime(latest));
    }
    let table = |(since, (rows, file)): (ClusterTime, (u32, FileHash))| {
        let next = view.rate_tables(deck).map(|table| table.since).filter(|next| *next > since).min();
        let backdated_until = (!is_immediate && since < began).then(|| next.unwrap_or(loaded).min(loaded));
        let id = RateTable::id_of(deck, since);
        RateTable { id, deck: deck.to_owned(), since, rows, file, backdated_until }
    };
    Ok((stored.into_iter().map(table).collect(), loaded))
}

async fn store_rates(api: &Api, rates: Rates) -> Result<(u32, FileHash), Problem> {
    let rows = row_count(&rates);
    Ok((rows, api.cluster.store_file(blocking(move || encode(&rates)).await?).await?))
}

fn row_count(rates: &Rates) -> u32 {
    u32::try_from(rates.len()).unwrap_or(u32::MAX)
}

fn preview(sheet: &RateSheet, previous: &Rates) -> RateImportView {
    let RateSheet { first, later, report } = sheet;
    let unread = report.columns.iter().filter(|column| column.field.is_none() && !column.header.is_empty());
    let later_view = |(before, version): (&Version, &Version)| LaterVersionView {
        since: rfc3339(version.since),
        rows: row_count(&version.rates),
        changed: version.rates.changes(&before.rates).count(),
    };
    RateImportView {
        since: rfc3339(first.since),
        rows: row_count(&first.rates),
        unread_columns: unread.take(IGNORED_COLUMNS_MAX).map(|column| column.header.clone()).collect(),
        columns: report.columns.iter().cloned().map(ImportColumnView::of).collect(),
        notes: Message::texts(&report.notes),
        note_messages: report.notes.clone(),
        later: std::iter::once(first).chain(later).zip(later).map(later_view).collect(),
        ..diff(&first.rates, previous)
    }
}

pub(crate) fn find_deck<'a>(view: &'a State, deck: &str) -> Result<&'a RateDeck, Problem> {
    let found = view.find::<RateDeck>(TenantId::PROVIDER, deck);
    found.ok_or_else(|| Problem::not_found(format!("no rate deck {deck}; create it with `tandem apply`")))
}

/// The deck's own rates at `at`: those of the latest version that has begun by then, or else the configured ones.
pub(crate) async fn rates_before(
    api: &Api,
    view: &State,
    deck: &str,
    at: ClusterTime,
) -> Result<Rates, Problem> {
    let Some(table) = view.rate_tables(deck).find(|table| table.since <= at) else {
        return Ok(find_deck(view, deck)?.rates.iter().cloned().collect());
    };
    let bytes = api.cluster.file(table.file).await.map_err(|_| Problem::internal())?;
    let bytes =
        bytes.ok_or_else(|| Problem::unavailable("no reachable node has this version of the rate deck"))?;
    let apply_version = tandem_encoding::ApplyVersion(tandem_state::tables::NEWEST_APPLY_VERSION);
    blocking(move || tandem_encoding::decode(&bytes, apply_version)).await?.map_err(|_| Problem::internal())
}

fn diff(rates: &Rates, previous: &Rates) -> RateImportView {
    let mut view = RateImportView::default();
    let mut changes: Vec<PriceChange> = Vec::new();
    for change in rates.changes(previous) {
        let [before, after] =
            [&change.before, &change.after].map(|rate| rate.as_ref().filter(|rate| !rate.barred));
        let count = match (before, after) {
            (_, None) => &mut view.ending,
            (None, _) => &mut view.new,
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

/// Fails with 404 unless the session manages the deck. A reseller manages only its own.
pub(super) fn check_managed(session: &Session, deck: &str) -> Result<(), Problem> {
    match find_deck(&session.view, deck) {
        Ok(found) if owned::manages(session, found) => Ok(()),
        Err(missing) if session.is_operator() => Err(missing),
        Ok(_) | Err(_) => Err(Problem::not_found(format!("no rate deck {deck}"))),
    }
}

/// List a rate deck's versions
///
/// Returns the imported versions, latest first.
#[utoipa::path(get, path = "/v1/rate-decks/{key}/versions", tag = "rate_decks",
    params(("key" = String, Path), ReadConsistency), responses((status = 200, body = List<RateVersionView>)))]
pub(crate) async fn versions(api: Shared, list: Listing, Path(deck): Path<String>) -> Listed {
    list.read(move |session, _| {
        check_managed(session, &deck)?;
        let (mut has_begun, now) = (false, api.cluster.now());
        let version = |table: &RateTable| {
            let is_over = has_begun;
            has_begun |= table.since <= now;
            RateVersionView::of(table, is_over, has_begun)
        };
        let items = session.view.rate_tables(&deck).map(version).collect();
        Ok(List { items, next_cursor: None })
    })
    .await
}

/// Withdraw a rate deck version
///
/// Rolls back an import. If the version is in effect, the previous one applies again to new calls. The only rates
/// of a deck that is in use are withdrawn only with `force`.
#[utoipa::path(delete, path = "/v1/rate-decks/{key}/versions/{version}", tag = "rate_decks",
    params(("key" = String, Path), ("version" = String, Path), WithdrawOptions),
    responses((status = 204, description = "The version is withdrawn")))]
pub(crate) async fn remove(
    api: Shared,
    Path((deck, version)): Path<(String, String)>,
    Query(options): Query<WithdrawOptions>,
    WriteRequest { session, key }: WriteRequest,
) -> Result<NoContent, Problem> {
    check_managed(&session, &deck)?;
    let since =
        version.parse().map(ClusterTime).map_err(|_| Problem::not_found(format!("no version {version}")))?;
    if !options.force && leaves_calls_unpriced(&session.view, &deck, since, api.cluster.now()) {
        return Err(Problem::conflict(format!(
            "version {version} has the only rates of {deck}, which is in use; import the right rates, or set force=true"
        )));
    }
    let changes = vec![ConfigChange::remove::<RateTable>("", RateTable::id_of(&deck, since))];
    let done = execute(&api, &session, key, Command::Configure { changes }).await?;
    Ok(NoContent { position: done.position })
}

/// Whether the version has the only rates of a deck that is in use.
fn leaves_calls_unpriced(view: &State, deck: &str, version: ClusterTime, now: ClusterTime) -> bool {
    let begun = view.rate_tables(deck).map(|table| table.since).filter(|since| *since <= now);
    let own = Reference { kind: Kind::RateDeck, key: deck.to_owned() };
    let is_used = view.referring_to(TenantId::PROVIDER, &own).any(|by| by.kind != Kind::RateTable);
    let has_no_rates = |deck: &RateDeck| deck.rates.is_empty() && deck.markup.is_none();
    is_used && begun.eq([version]) && find_deck(view, deck).is_ok_and(has_no_rates)
}
