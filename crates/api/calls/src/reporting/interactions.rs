//! The call history: one item for each interaction.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Completeness, Listed, Listing, not_indexed};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query, parse_time};
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::stored_audio;
use tandem_api_core::views::reporting::interaction::Visible;
use tandem_api_core::views::reporting::timeline::timeline;
use tandem_api_core::views::{InteractionDetailView, InteractionOutcome, InteractionView, RecordingView};
use tandem_api_core::workers::blocking;
use tandem_cluster::archive::{
    ArchiveError, Callback, Candidates, History, HistoryQuery, HistoryReader, Interaction, party_has_text,
    plain_number,
};
use tandem_cluster::{AudioQuery, AudioReader};
use tandem_state::bundles::BundleRow;
use tandem_state::config::Recording;
use tandem_state::speech::{AudioKey, AudioKind};
use tandem_state::{CallDirection, ClusterTime, InteractionId, TenantId};
use utoipa::IntoParams;

use super::call_notes;
use super::cdrs::{cdr_view, variant};

/// A search returns a short page after this time.
const SEARCH_BUDGET: Duration = Duration::from_millis(150);
/// A search reads at least this many calls, however slow the node is.
const READS_MIN: usize = 300;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::USER, BodyLimit::None, ListKind::Archive);
    table.route(handler!(show), Access::USER, BodyLimit::None, ListKind::No);
}

/// Conditions on calls. An empty value is no condition.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct HistoryConditions {
    /// Only calls that started at or after this time (RFC 3339).
    #[param(format = DateTime)]
    since: Option<String>,
    /// Only calls that started before this time (RFC 3339).
    #[param(format = DateTime)]
    until: Option<String>,
    /// `internal`, `inbound` or `outbound`.
    direction: Option<String>,
    /// `answered`, `missed`, `voicemail` or `failed`, or several of them, separated by commas.
    #[param(example = "missed,voicemail")]
    outcome: Option<String>,
    /// Only calls that this extension placed, or that rang it.
    extension: Option<String>,
    /// Only calls with this number as a party or as the dialled number. The plus sign and punctuation do not count.
    number: Option<String>,
    /// `false` for the unanswered inbound calls that nobody has called back, or `true` for those that somebody has.
    #[param(example = "false")]
    called_back: Option<String>,
    /// Only calls that have this text in a party's number or name, in any case.
    q: Option<String>,
}

/// The parsed [`HistoryConditions`].
struct Filter<'a> {
    period: Range<ClusterTime>,
    direction: Option<CallDirection>,
    /// Empty means all.
    outcomes: Vec<InteractionOutcome>,
    extension: Option<&'a str>,
    number: Option<&'a str>,
    called_back: Option<bool>,
    text: Option<&'a str>,
}

fn given(value: &Option<String>) -> Option<&str> {
    value.as_deref().map(str::trim).filter(|text| !text.is_empty())
}

impl HistoryConditions {
    fn filter(&self) -> Result<Filter<'_>, Problem> {
        let since = parse_time("since", given(&self.since))?.unwrap_or_default();
        let until = parse_time("until", given(&self.until))?.unwrap_or(ClusterTime(u64::MAX));
        let outcomes = given(&self.outcome).into_iter().flat_map(|names| names.split(','));
        let flag = |text: &str| {
            text.parse::<bool>()
                .map_err(|_| Problem::bad_parameter("called_back", "called_back must be true or false"))
        };
        Ok(Filter {
            period: since..until,
            direction: given(&self.direction)
                .map(|name| variant("direction", name.to_owned()))
                .transpose()?,
            outcomes: outcomes
                .map(|name| variant("outcome", name.trim().to_owned()))
                .collect::<Result<_, _>>()?,
            extension: given(&self.extension),
            number: given(&self.number),
            called_back: given(&self.called_back).map(flag).transpose()?,
            text: given(&self.q),
        })
    }
}

impl<'a> Filter<'a> {
    /// The part of the index that has all matches, for a role that may be restricted to one extension.
    fn candidates(&self, own: Option<&'a str>) -> Candidates<'a> {
        let is_unanswered =
            !self.outcomes.is_empty() && !self.outcomes.contains(&InteractionOutcome::Answered);
        let is_inbound = self.direction == Some(CallDirection::Inbound);
        match self.number.or(self.extension).or(own) {
            Some(number) => Candidates::Number(number),
            None if self.called_back.is_some() || (is_unanswered && is_inbound) => {
                Candidates::UnansweredInbound
            }
            None if is_unanswered => Candidates::Unanswered,
            None => Candidates::All,
        }
    }

    /// Tests all conditions but `called_back`, which needs further reads.
    fn matches(&self, visible: Visible<'_>) -> bool {
        let (call, parties) = (visible.call, visible.parties());
        let has_number =
            |wanted: &str| parties.iter().any(|one| plain_number(&one.number) == plain_number(wanted));
        visible.is_shown()
            && self.period.contains(&call.start)
            && self.direction.is_none_or(|direction| direction == call.direction)
            && (self.outcomes.is_empty() || self.outcomes.contains(&call.outcome.into()))
            && self.extension.is_none_or(|wanted| parties.iter().any(|one| one.number == wanted))
            && self.number.is_none_or(has_number)
            && self.text.is_none_or(|text| party_has_text(&parties, text))
    }
}

/// List a tenant's call history
///
/// Returns one item for each call that has ended, however many phones it rang, newest first. Users see only the calls
/// of their own extension. A page of a search can be short or empty although more follow, so continue until
/// `next_cursor` is `null`. While a node indexes older calls, as after an upgrade, the list has only the newer ones,
/// and `incomplete` is `true`.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/interactions", tag = "cdrs",
    params(("tenant" = String, Path), HistoryConditions, PageQuery, ReadConsistency),
    responses((status = 200, body = List<InteractionView>)))]
pub(crate) async fn list(
    api: Shared,
    list: Listing,
    Path(tenant): Path<String>,
    Query(conditions): Query<HistoryConditions>,
) -> Listed {
    let completeness = list.completeness();
    list.read(move |session, page| {
        let (tenant, _) = session.tenant(&tenant)?;
        read(&api, session, tenant, &conditions.filter()?, page, &completeness)
    })
    .await
}

fn read(
    api: &Api,
    session: &Session,
    tenant: TenantId,
    filter: &Filter<'_>,
    page: &PageQuery,
    completeness: &Completeness,
) -> Result<List<InteractionView>, Problem> {
    let (limit, extension, archive) = (page.limit()?, session.only_extension(), api.cluster.archive());
    let query = HistoryQuery {
        tenant,
        period: session.sees_since().unwrap_or_default().min(filter.period.end).max(filter.period.start)
            ..filter.period.end,
        candidates: filter.candidates(extension),
        cursor: page.cursor(),
        reads_min: READS_MIN.max(limit),
        budget: SEARCH_BUDGET,
    };
    let (reader, history) = (archive.history()?, History::new(&session.view, tenant));
    if !reader.has_all_since(filter.period.start) {
        completeness.mark_incomplete();
    }
    // A consultation ends before the call that it belongs to.
    let own_calls = session.view.calls.of_tenant(tenant);
    let active: BTreeSet<InteractionId> =
        own_calls.map(|call| call.own_interaction.unwrap_or(call.interaction)).collect();
    let mut items: Vec<InteractionView> = Vec::new();
    let next_cursor = reader.walk(&query, &mut |cdrs| {
        let Some(call) = history.interaction(cdrs) else { return Ok(true) };
        let visible = Visible { call: &call, extension };
        if active.contains(&call.id) || !filter.matches(visible) || !session.sees_time(call.start) {
            return Ok(true);
        }
        let view = visible.view(callback(&reader, tenant, &call)?);
        if filter.called_back.is_some_and(|wanted| view.called_back != Some(wanted)) {
            return Ok(true);
        }
        let has_room = items.len() < limit;
        if has_room {
            items.push(InteractionView { notes: call_notes::of(&archive, session, tenant, &call)?, ..view });
        }
        Ok(has_room)
    })?;
    // A search by number finds each call at that number's first attempt.
    items.sort_by(|one, other| other.started_at.cmp(&one.started_at));
    Ok(List { items, next_cursor })
}

/// `None` for a call that nobody has to return, or can.
fn callback(
    reader: &HistoryReader<'_>,
    tenant: TenantId,
    call: &Interaction,
) -> Result<Option<Option<Callback>>, ArchiveError> {
    call.needs_callback().then(|| reader.callback(tenant, call)).transpose()
}

/// Get a call with its timeline
///
/// Returns a call that has ended, with the decisions that it met and its CDRs. Users get only the CDRs and the
/// decisions of their own extension, and those of call flows and queues.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/interactions/{id}", tag = "cdrs",
    params(("tenant" = String, Path), ("id" = String, Path, description = "The interaction's ID."), ReadConsistency),
    responses((status = 200, body = InteractionDetailView)))]
pub(crate) async fn show(
    api: Shared,
    session: Session,
    Path((tenant, id)): Path<(String, String)>,
) -> Result<JsonResponse<InteractionDetailView>, Problem> {
    let (tenant, _) = session.tenant(&tenant)?;
    let id = id.parse::<InteractionId>().map_err(|_| unknown())?;
    let reader = api.cluster.audio();
    blocking(move || detail((&api, &reader), &session, tenant, id).map(|view| session.respond(view))).await?
}

/// An ended call that the session may see.
pub(super) fn find(
    reader: &HistoryReader<'_>,
    session: &Session,
    tenant: TenantId,
    id: InteractionId,
) -> Result<Interaction, Problem> {
    let call = History::new(&session.view, tenant).interaction(reader.cdrs_of(tenant, id)?);
    let extension = session.only_extension();
    let call = call.filter(|call| Visible { call, extension }.is_shown() && session.sees_time(call.start));
    if !reader.has_all_since(call.as_ref().map(|call| call.start).unwrap_or_default()) {
        return Err(not_indexed());
    }
    call.ok_or_else(unknown)
}

fn detail(
    (api, reader_of_recordings): (&Api, &AudioReader),
    session: &Session,
    tenant: TenantId,
    id: InteractionId,
) -> Result<InteractionDetailView, Problem> {
    let archive = api.cluster.archive();
    let reader = archive.history()?;
    let call = find(&reader, session, tenant, id)?;
    let visible = Visible { call: &call, extension: session.only_extension() };
    let notes = call_notes::of(&archive, session, tenant, &call)?;
    let mut summaries = call.cdrs.iter().filter_map(|cdr| cdr.summary.as_ref());
    Ok(InteractionDetailView {
        call: InteractionView { notes, ..visible.view(callback(&reader, tenant, &call)?) },
        timeline: timeline(visible, session.is_operator()),
        timeline_truncated: summaries.any(|summary| summary.timeline.is_truncated()),
        cdrs: visible.cdrs().map(|cdr| cdr_view(api, session, cdr.clone())).collect(),
        recordings: recordings(reader_of_recordings, session, tenant, &call)?,
    })
}

/// A consultation is recorded before a transfer gives it the call's interaction, so its files are found by their call.
fn recordings(
    reader: &AudioReader,
    session: &Session,
    tenant: TenantId,
    call: &Interaction,
) -> Result<Vec<RecordingView>, Problem> {
    /// A recording of a conference can begin before the call, and cluster time can step.
    const MARGIN_MS: i64 = 86_400_000;
    let is_own =
        |one: &Recording| one.interaction == call.id || call.cdrs.iter().any(|cdr| cdr.call == one.call);
    let period = call.start.shifted(-MARGIN_MS)..call.end.shifted(MARGIN_MS);
    let (query, mut found) =
        (AudioQuery { period, ..AudioQuery::all_of(tenant, AudioKind::Recording) }, Vec::new());
    for one in
        reader.list(&session.view, &query).filter(|one| !one.as_ref().is_ok_and(|one| one.bundle.is_none()))
    {
        found.extend(
            Some(one.map_err(stored_audio::unreadable)?.row)
                .filter(|row| row.recording().is_some_and(is_own)),
        );
    }
    let in_state = session.view.all_of::<Recording>(tenant).filter(|one| is_own(one));
    let key = |one: &Recording| AudioKey::new(tenant, AudioKind::Recording, &one.id);
    found.extend(in_state.filter_map(|one| BundleRow::of(&session.view, &key(one))));
    found.sort_by(|one, other| one.id().cmp(other.id()));
    let visible = found.iter().filter(|row| stored_audio::is_visible(session, row));
    Ok(visible.filter_map(|row| RecordingView::of(&session.view, tenant, row)).collect())
}

pub(super) fn unknown() -> Problem {
    Problem::not_found("the tenant has no ended call with this interaction ID")
}
