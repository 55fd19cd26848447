//! Browses the rates of a rate deck, as calls are priced: with imported versions and markup.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::Deserialize;
use tandem_state::billing::rates::Rates;
use tandem_state::config::{Markup, Rate};
use tandem_state::{ClusterTime, FileHash, State};
use tokio::sync::Mutex;
use utoipa::IntoParams;

use super::rates::{find_deck, rates_before};
use crate::api::Api;
use crate::freshness::ReadConsistency;
use crate::page::PageQuery;
use crate::problem::Problem;
use crate::query::{Path, Query};
use crate::response::JsonResponse;
use crate::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use crate::routes::{Shared, blocking};
use crate::session::Session;
use crate::time::parse_rfc3339;
use crate::views::RateListView;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::OPERATOR, BodyLimit::None, ListKind::Indexed);
}

/// Selects rates of a deck.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct RateFilter {
    /// Only prefixes that begin with these digits. If there is none, the result is the rate that prices them.
    #[param(example = "+4420")]
    q: Option<String>,
    /// Only the rate that prices this E.164 number.
    #[param(example = "+442079460000")]
    number: Option<String>,
    /// The time at which the rates apply (RFC 3339). If omitted, now.
    #[param(format = DateTime)]
    at: Option<String>,
}

/// The imported versions that were read last, newest first, so that each page does not decode its file again.
static RECENT: Mutex<Vec<(FileHash, Arc<Rates>)>> = Mutex::const_new(Vec::new());
/// A deck and the base of its markup.
const RECENT_MAX: usize = 2;

/// List a rate deck's rates
///
/// Returns the rates in the order of their prefixes: those of the imported version that is in effect, or else the
/// deck's own. A deck with a markup also has the marked-up rates of its base deck.
#[utoipa::path(get, path = "/v1/rate-decks/{key}/rates", tag = "rate_decks",
    params(("key" = String, Path), RateFilter, PageQuery, ReadConsistency),
    responses((status = 200, body = RateListView)))]
pub(crate) async fn list(
    api: Shared,
    session: Session,
    Path(deck): Path<String>,
    Query(filter): Query<RateFilter>,
    Query(page): Query<PageQuery>,
) -> Result<JsonResponse<RateListView>, Problem> {
    let bad_time = || Problem::bad_parameter("at", "expected an RFC 3339 time such as 2027-01-01T00:00:00Z");
    let at = filter.at.as_deref().map_or(Some(api.cluster.now()), parse_rfc3339).ok_or_else(bad_time)?;
    let prices = Prices::load(&api, &session.view, &deck, at).await?;
    Ok(session.respond(blocking(move || prices.select(&filter, &page)).await??))
}

/// The rates of a deck at one time.
struct Prices {
    own: Arc<Rates>,
    base: Option<(Markup, Arc<Rates>)>,
}

impl Prices {
    async fn load(api: &Api, view: &State, deck: &str, at: ClusterTime) -> Result<Prices, Problem> {
        let base = match &find_deck(view, deck)?.markup {
            Some(markup) => Some((markup.clone(), rates_at(api, view, &markup.on, at).await?)),
            None => None,
        };
        Ok(Prices { own: rates_at(api, view, deck, at).await?, base })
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
        let (items, next_cursor) = page.paginate(following.into_values(), |rate| rate.prefix.clone())?;
        Ok(RateListView { items, next_cursor, total })
    }

    /// The rate with the longest matching prefix. Of two equally long ones, the deck's own applies.
    fn rate_of(&self, number: &str) -> RateListView {
        let marked_up =
            self.base.as_ref().and_then(|(markup, base)| Some(markup.applied(base.rate(number)?)));
        let rate = marked_up.into_iter().chain(self.own.rate(number)).max_by_key(|rate| rate.prefix.len());
        let items: Vec<Rate> = rate.into_iter().collect();
        RateListView { total: items.len(), items, next_cursor: None }
    }

    fn count(&self, start: &str) -> usize {
        match &self.base {
            Some((_, base)) => base.count_under(start) + self.own.count_missing_from(base, start),
            None => self.own.count_under(start),
        }
    }

    /// At least the next `limit` rates, by prefix.
    fn following(&self, start: &str, after: &str, limit: usize) -> BTreeMap<String, Rate> {
        let mut rates: Vec<Rate> = Vec::new();
        if let Some((markup, base)) = &self.base {
            rates.extend(base.page_under(start, after, limit).into_iter().map(|rate| markup.applied(rate)));
        }
        rates.extend(self.own.page_under(start, after, limit));
        // Of two rates with the same prefix, the later one stays.
        rates.into_iter().map(|rate| (rate.prefix.clone(), rate)).collect()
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
