//! Browses the rates of a rate deck, as calls are priced: with imported versions and markup.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::body::Body;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use futures_util::{StreamExt as _, stream};
use serde::Deserialize;
use serde_json::{Value, json};
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::page::PageQuery;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::time::parse_rfc3339;
use tandem_api_core::views::RateListView;
use tandem_api_core::workers::{self, blocking};
use tandem_billing::csv;
use tandem_state::billing::rates::Rates;
use tandem_state::bounds::MARKUPS_MAX;
use tandem_state::config::{Rate, RateDeck};
use tandem_state::{ClusterTime, FileHash, State};
use tokio::sync::Mutex;
use utoipa::IntoParams;

use super::rates::{check_managed, find_deck, rates_before};

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(
        handler!(list).also_returns(&["text/csv"]),
        Access::RESELLER,
        BodyLimit::None,
        ListKind::Indexed,
    );
}

/// Selects rates of a deck.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct RateFilter {
    /// Only prefixes that begin with these digits. If there is none, the result is the rate that prices them.
    #[param(example = "+4420")]
    q: Option<String>,
    /// Only the rates of the longest prefix that matches this E.164 number.
    #[param(example = "+442079460000")]
    number: Option<String>,
    /// The time at which the rates apply (RFC 3339). If omitted, now.
    #[param(format = DateTime)]
    at: Option<String>,
    /// `json`, or `csv` for all rates under `q` as a file that can be imported again.
    #[param(example = "json")]
    format: Option<String>,
}

/// The imported versions that were read last, newest first, so that each page does not decode its file again.
static RECENT: Mutex<Vec<(FileHash, Arc<Rates>)>> = Mutex::const_new(Vec::new());
/// A deck and the bases of its markup.
const RECENT_MAX: usize = MARKUPS_MAX + 1;
/// The prefixes in one part of a CSV file.
const PART_PREFIXES: usize = 5_000;

/// List a rate deck's rates
///
/// Returns the rates in the order of their prefixes: those of the imported version that is in effect, or else the
/// deck's own. A deck with a markup also has the marked-up rates of its base deck. The price changes that have begun
/// are included.
#[utoipa::path(get, path = "/v1/rate-decks/{key}/rates", tag = "rate_decks",
    params(("key" = String, Path), RateFilter, PageQuery, ReadConsistency),
    responses((status = 200, body = RateListView)))]
pub(crate) async fn list(
    api: Shared,
    session: Session,
    Path(deck): Path<String>,
    Query(filter): Query<RateFilter>,
    Query(page): Query<PageQuery>,
) -> Result<Response, Problem> {
    check_managed(&session, &deck)?;
    let bad_time = || Problem::bad_parameter("at", "expected an RFC 3339 time such as 2027-01-01T00:00:00Z");
    let at = filter.at.as_deref().map_or(Some(api.cluster.now()), parse_rfc3339).ok_or_else(bad_time)?;
    let prices = Prices::load(&api, &session.view, &deck, at).await?;
    match filter.format.as_deref() {
        None | Some("" | "json") => {
            Ok(session.respond(blocking(move || prices.select(&filter, &page)).await??).into_response())
        }
        Some("csv") if filter.number.is_some() => {
            Err(Problem::bad_parameter("number", "a CSV file has the rates under a prefix; give it as q"))
        }
        Some("csv") => {
            let bad = || Problem::bad_parameter("q", "expected a prefix such as +4420");
            let start = e164_prefix(filter.q.as_deref().unwrap_or_default()).ok_or_else(bad)?;
            let currency = find_deck(&session.view, &deck)?.currency.clone();
            Export { prices, currency, start }.respond(&deck).await
        }
        Some(_) => Err(Problem::bad_parameter("format", "format must be json or csv")),
    }
}

const COLUMNS: [&str; 12] = [
    "prefix",
    "name",
    "origin",
    "jurisdiction",
    "barred",
    "per_minute",
    "off_peak",
    "connect",
    "minimum",
    "increments",
    "class",
    "currency",
];

/// The rates under a prefix as a rate sheet, which is written part by part.
struct Export {
    prices: Prices,
    currency: String,
    start: String,
}

impl Export {
    async fn respond(self, deck: &str) -> Result<Response, Problem> {
        let (export, client) = (Arc::new(self), workers::client());
        let (first, after) = Arc::clone(&export).part(String::new()).await?;
        let first = csv::header(&COLUMNS) + &first;
        let next = move |after: Option<String>| {
            let export = Arc::clone(&export);
            async move {
                let Some(after) = after else { return Ok(None) };
                let part = workers::on_behalf_of(client, None, export.part(after)).await;
                part.map(Some).map_err(|_| std::io::Error::other("the rates cannot be read"))
            }
        };
        let body = match after {
            None => Body::from(first),
            after => Body::from_stream(stream::iter([Ok(first)]).chain(stream::try_unfold(after, next))),
        };
        let headers = [
            (header::CONTENT_TYPE, "text/csv; charset=utf-8".to_owned()),
            (header::CONTENT_DISPOSITION, format!("attachment; filename=\"{deck}.csv\"")),
        ];
        Ok((headers, body).into_response())
    }

    /// The lines of the prefixes after `after`, and the last of these prefixes if more follow.
    async fn part(self: Arc<Self>, after: String) -> Result<(String, Option<String>), Problem> {
        blocking(move || {
            let mut prefixes = self.prices.following(&self.start, &after, PART_PREFIXES + 1);
            let has_more = prefixes.len() > PART_PREFIXES;
            prefixes.truncate(PART_PREFIXES);
            let rates = prefixes.iter().flat_map(|(_, rates)| rates);
            let lines: String = rates.map(|rate| line(rate, &self.currency)).collect();
            (lines, prefixes.pop().filter(|_| has_more).map(|(last, _)| last))
        })
        .await
    }
}

fn line(rate: &Rate, currency: &str) -> String {
    // A spreadsheet would take a list that starts with `+` for a formula.
    let origins: Vec<&str> = rate.origins.iter().map(|origin| origin.trim_start_matches('+')).collect();
    let values: [Value; COLUMNS.len()] = [
        json!(rate.prefix),
        json!(rate.name),
        json!(origins.join(" ")),
        json!(rate.jurisdiction),
        json!(rate.barred.then_some("yes")),
        json!((!rate.barred).then_some(rate.per_minute)),
        json!(rate.off_peak),
        json!(rate.connect),
        json!(rate.minimum),
        json!(rate.increments),
        json!(rate.class),
        json!(currency),
    ];
    csv::line(values.iter().map(Some))
}

/// The rates of a deck at one time.
struct Prices {
    /// Each is the base of the next. The deck itself is the last.
    layers: Vec<(RateDeck, Arc<Rates>)>,
    at: ClusterTime,
}

impl Prices {
    async fn load(api: &Api, view: &State, deck: &str, at: ClusterTime) -> Result<Prices, Problem> {
        let mut layers = Vec::new();
        for layer in find_deck(view, deck)?.layers(view) {
            let rates = rates_at(api, view, &layer.name, at).await?;
            layers.push((layer.clone(), rates));
        }
        Ok(Prices { layers, at })
    }

    fn select(&self, filter: &RateFilter, page: &PageQuery) -> Result<RateListView, Problem> {
        if let Some(number) = &filter.number {
            let bad = || Problem::bad_parameter("number", "expected an E.164 number such as +442079460000");
            return Ok(self.rate_of(&e164_prefix(number).ok_or_else(bad)?));
        }
        let Some(start) = e164_prefix(filter.q.as_deref().unwrap_or_default()) else {
            return Ok(RateListView::default());
        };
        let total = self.count(&start);
        if total == 0 {
            return Ok(self.rate_of(&start));
        }
        let after: String = page.after()?.unwrap_or_default();
        let following = self.following(&start, &after, page.limit()? + 1);
        let (prefixes, next_cursor) = page.paginate(following.into_iter(), |(prefix, _)| prefix.clone())?;
        Ok(RateListView {
            items: prefixes.into_iter().flat_map(|(_, rates)| rates).collect(),
            next_cursor,
            total,
        })
    }

    /// The rates of the longest matching prefix.
    fn rate_of(&self, number: &str) -> RateListView {
        let items =
            self.merged(|rates| rates.rates_for(number)).pop().map(|(_, rates)| rates).unwrap_or_default();
        RateListView { total: usize::from(!items.is_empty()), items, next_cursor: None }
    }

    fn count(&self, start: &str) -> usize {
        let (mut bases, mut count) = (Vec::<&Rates>::new(), 0);
        for (_, rates) in &self.layers {
            count += rates.count_missing_from(&bases, start);
            bases.push(rates);
        }
        count
    }

    /// The next `limit` prefixes with their rates. More can follow them, with gaps.
    fn following(&self, start: &str, after: &str, limit: usize) -> Vec<(String, Vec<Rate>)> {
        self.merged(|rates| rates.page_under(start, after, limit))
    }

    /// Some rates of all layers, by prefix. A layer's own rate replaces the marked-up ones whose calls it prices.
    fn merged(&self, select: impl Fn(&Rates) -> Vec<Rate>) -> Vec<(String, Vec<Rate>)> {
        let replaces = |own: &Rate, rate: &Rate| {
            own.jurisdiction.is_none_or(|own| Some(own) == rate.jurisdiction)
                && (own.origins.is_empty() || own.origins == rate.origins)
        };
        let mut all: BTreeMap<String, Vec<Rate>> = BTreeMap::new();
        for (layer, rates) in &self.layers {
            let base = std::mem::take(&mut all);
            for rate in select(rates) {
                all.entry(rate.prefix.clone()).or_default().push(rate);
            }
            for (prefix, mut inherited) in base {
                let own = all.entry(prefix).or_default();
                inherited.retain(|rate| !own.iter().any(|own| replaces(own, rate)));
                own.extend(inherited.into_iter().map(|rate| layer.marked_up(rate)));
            }
            for rate in all.values_mut().flatten() {
                *rate = layer.repriced(std::mem::take(rate), self.at);
            }
        }
        all.into_iter().collect()
    }
}

async fn rates_at(api: &Api, view: &State, deck: &str, at: ClusterTime) -> Result<Arc<Rates>, Problem> {
    let Some(file) = view.rate_tables(deck).find(|table| table.since <= at).map(|table| table.file) else {
        return Ok(Arc::new(rates_before(api, view, deck, at).await?));
    };
    let mut recent = RECENT.lock().await;
    if let Some((_, rates)) = recent.iter().find(|(hash, _)| *hash == file) {
        return Ok(Arc::clone(rates));
    }
    let rates = Arc::new(rates_before(api, view, deck, at).await?);
    recent.insert(0, (file, Arc::clone(&rates)));
    recent.truncate(RECENT_MAX);
    Ok(rates)
}

/// Reads `44 20`, `+44-20` or `004420` as `+4420`. `None` if the text has other characters.
fn e164_prefix(text: &str) -> Option<String> {
    let digits: String = text.chars().filter(|one| !" +-.()".contains(*one)).collect();
    let is_numeric = digits.bytes().all(|byte| byte.is_ascii_digit());
    is_numeric.then(|| format!("+{}", digits.strip_prefix("00").unwrap_or(&digits)))
}
