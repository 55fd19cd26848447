//! Checks a carrier's bill: compares its CDR file with Tandem's CDRs of the trunk. Nothing is stored.

use std::cmp::Reverse;
use std::ops::Range;

use jiff::tz::TimeZone;
use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::carrier_costs;
use tandem_api_core::change::{Upload, execute};
use tandem_api_core::idempotency::Repeatable;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query, parse_time, time_zone};
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::saved_mapping::ChosenMapping;
use tandem_api_core::time::rfc3339;
use tandem_api_core::views::{CallDifferenceView, ImportColumnView, ReconciledSumsView, ReconciliationView};
use tandem_api_core::workers::abandonable;
use tandem_cluster::archive::ArchiveError;
use tandem_sheets::carrier_cdrs::{
    self, Basis, Bill, CallKey, Context, MARGIN_MS, Number, OwnCall, Rules, Sums,
};
use tandem_sheets::{Answer, advise};
use tandem_state::billing::InboundUsage;
use tandem_state::config::{RateDeck, Trunk};
use tandem_state::{CallDirection, Cdr, ClusterTime, Message, State, TenantId, message};
use utoipa::{IntoParams, ToSchema};

const DIFFERENCES_DEFAULT: usize = 1_000;
const DIFFERENCES_MAX: usize = 100_000;

const ABANDONED: &str = "the request has ended";

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(reconcile), Access::OPERATOR, BodyLimit::Table, ListKind::No);
}

/// The calls that a carrier's file covers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum Covered {
    #[default]
    Outbound,
    Inbound,
    Both,
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct ReconcileOptions {
    /// Comma-separated mappings of a field to a column's header or number, such as `to=B number,price=7`. The fields
    /// are `to`, `start`, `date`, `end`, `zone`, `seconds`, `minutes`, `milliseconds`, `price`, `currency`, `status`,
    /// `direction` and `call_id`.
    #[serde(default)]
    map: String,
    /// Remember `map` for the trunk's later files, or with an empty one forget it.
    #[serde(default)]
    save_map: bool,
    /// The IANA time zone of the file's times that have no offset. The default is UTC.
    timezone: Option<String>,
    /// The calls that the file covers. The default is `outbound`.
    #[param(inline)]
    direction: Option<Covered>,
    /// The start of the bill's period (RFC 3339). The default is the file's first call.
    #[param(format = DateTime)]
    since: Option<String>,
    /// The end of the bill's period (RFC 3339). The default is the file's last call.
    #[param(format = DateTime)]
    until: Option<String>,
    /// The seconds by which a call may differ. The default is 1.
    #[param(example = 2)]
    tolerance_s: Option<u32>,
    /// The most differences to list, up to 100,000. The default is 1,000. The sums always cover all calls.
    #[param(example = 5000)]
    max_differences: Option<usize>,
    /// The number of differences to leave out at the start of the list.
    #[param(example = 1000)]
    skip: Option<usize>,
}

/// Reconcile a carrier's CDRs
///
/// Compares a carrier's CDR file (CSV, XLSX or ZIP) with the answered calls of the trunk. Returns the calls that only
/// one side has, those whose seconds or prices differ, and the sums of each destination. It changes nothing but
/// the saved mapping.
#[utoipa::path(post, path = "/v1/trunks/{key}/reconciliation", tag = "reports",
    params(("key" = String, Path), ReconcileOptions), request_body(content = String, content_type = "text/csv"),
    responses((status = 200, body = ReconciliationView)))]
pub(crate) async fn reconcile(
    api: Shared,
    _: Repeatable,
    Path(trunk): Path<String>,
    Query(options): Query<ReconcileOptions>,
    Upload { session, bytes, .. }: Upload,
) -> Result<JsonResponse<ReconciliationView>, Problem> {
    let mut job = Job::of(&session.view, trunk, &options)?;
    let (saving, known, view) = (job.chosen.saving.take(), Api::clone(&api), session.view.clone());
    let result = abandonable(move |is_abandoned| job.run(&known, &view, bytes, is_abandoned)).await??;
    match saving {
        Some(command) => Ok(JsonResponse::ok(execute(&api, &session, None, command).await?.position, result)),
        None => Ok(session.respond(result)),
    }
}

/// A request whose options are valid.
struct Job {
    trunk: String,
    covered: Covered,
    currency: String,
    country: String,
    chosen: ChosenMapping,
    zone: TimeZone,
    since: Option<ClusterTime>,
    until: Option<ClusterTime>,
    tolerance_s: u32,
    skip: usize,
    listed_max: usize,
}

impl Job {
    fn of(view: &State, name: String, options: &ReconcileOptions) -> Result<Job, Problem> {
        let trunk = view.find::<Trunk>(TenantId::PROVIDER, &name);
        let trunk = trunk.ok_or_else(|| Problem::not_found(format!("no trunk {name}")))?;
        let covered = options.direction.unwrap_or_default();
        let inbound_deck = trunk.inbound_rate_deck.as_deref().filter(|_| covered == Covered::Inbound);
        let deck = view.find::<RateDeck>(TenantId::PROVIDER, inbound_deck.unwrap_or(&trunk.rate_deck));
        let since = parse_time("since", options.since.as_deref())?;
        let until = parse_time("until", options.until.as_deref())?;
        if since.zip(until).is_some_and(|(since, until)| until < since) {
            return Err(Problem::bad_parameter("until", "until must not be before since"));
        }
        let listed_max = options.max_differences.unwrap_or(DIFFERENCES_DEFAULT);
        if listed_max > DIFFERENCES_MAX {
            let why = message!(
                at_most(most = DIFFERENCES_MAX),
                "at most {DIFFERENCES_MAX} differences are listed at once; use skip for the rest"
            );
            return Err(Problem::bad_parameter("max_differences", why));
        }
        let source = (TenantId::PROVIDER, Some(format!("trunk {name}")));
        Ok(Job {
            currency: deck.map(|deck| deck.currency.clone()).unwrap_or_default(),
            chosen: ChosenMapping::of(view, source, &options.map, options.save_map)?,
            country: trunk.country.clone(),
            trunk: name,
            covered,
            zone: time_zone(options.timezone.as_deref())?,
            since,
            until,
            tolerance_s: options.tolerance_s.unwrap_or(1),
            skip: options.skip.unwrap_or(0),
            listed_max,
        })
    }

    fn run(
        &self,
        api: &Api,
        view: &State,
        file: Vec<u8>,
        is_abandoned: &dyn Fn() -> bool,
    ) -> Result<ReconciliationView, Problem> {
        let is_inbound = (self.covered != Covered::Both).then_some(self.covered == Covered::Inbound);
        let context =
            Context { currency: &self.currency, zone: &self.zone, country: &self.country, is_inbound };
        let bill = carrier_cdrs::read(file, &self.chosen.mapping, context, is_abandoned);
        let Bill { mut calls, has_prices, mut report } = bill.map_err(|error| self.chosen.explain(error))?;
        report.notes.extend(self.chosen.note.clone());
        let times = || calls.iter().map(|call| call.time);
        let last = calls.iter().map(|call| call.repeated().map_or(call.time, |later| later.time)).max();
        let (first, end) = (times().min().unwrap_or_default(), last.unwrap_or_default().plus_ms(1_000));
        let period = self.since.unwrap_or(first)..self.until.unwrap_or(end);
        let outside = times().filter(|time| !period.contains(time)).count();
        let earliest = ClusterTime(first.0.saturating_sub(MARGIN_MS)).min(period.start);
        let mut own =
            self.own_calls(api, view, earliest..end.plus_ms(MARGIN_MS).max(period.end), is_abandoned)?;
        let rules = Rules { period, tolerance_s: self.tolerance_s, has_prices };
        let result = carrier_cdrs::compare(&mut calls, &mut own, &rules);
        if outside > 0 {
            report.notes.push(message!(
                outside_period(count = outside),
                "calls of the file that are outside the period: {outside}"
            ));
        }
        if result.total.only_carrier == result.total.carrier_calls {
            report.notes.push(advise!(
 message!(nothing_matches, "no call of the file matches a CDR; check the trunk, the direction, the time zone, and the \
                     format of the numbers"),
 " ({} or {})", Answer::open("country", "44"), Answer::open("strip", "PREFIX")));
        }
        let mut destinations: Vec<(String, Sums)> = result.destinations.into_iter().collect();
        destinations.sort_by_key(|(_, sums)| Reverse(sums.excess.unsigned_abs()));
        let sums_view = |(name, sums): (String, Sums)| ReconciledSumsView::of(name, &sums, has_prices);
        let (basis, listed) = (result.basis, result.differences.iter().skip(self.skip).take(self.listed_max));
        Ok(ReconciliationView {
            since: rfc3339(rules.period.start),
            until: rfc3339(rules.period.end),
            currency: self.currency.clone(),
            seconds_basis: if basis == Basis::Charged { "charged" } else { "talk" }.to_owned(),
            total: sums_view((String::new(), result.total)),
            destinations: destinations.into_iter().map(sums_view).collect(),
            difference_count: result.differences.len(),
            differences: listed.map(|one| CallDifferenceView::of(one, basis)).collect(),
            columns: report.columns.into_iter().map(ImportColumnView::of).collect(),
            notes: Message::texts(&report.notes),
            note_messages: report.notes,
        })
    }

    /// The trunk's answered calls that started in the period.
    fn own_calls(
        &self,
        api: &Api,
        view: &State,
        period: Range<ClusterTime>,
        is_abandoned: &dyn Fn() -> bool,
    ) -> Result<Vec<OwnCall>, Problem> {
        let (archive, mut calls) = (api.cluster.archive(), Vec::new());
        let is_backdated = !carrier_costs::backdated_periods(view).is_empty();
        let scanned = archive.scan_cdrs(TenantId::PROVIDER, period, &mut |mut cdr: Cdr| {
            if is_abandoned() {
                return Err(ArchiveError::Storage(ABANDONED.to_owned()));
            }
            let is_inbound = cdr.direction == CallDirection::Inbound;
            let left_out = if is_inbound { Covered::Outbound } else { Covered::Inbound };
            if cdr.trunk != self.trunk || cdr.answer.is_none() || cdr.is_stream() || self.covered == left_out
            {
                return Ok(());
            }
            if is_backdated {
                carrier_costs::correct(api, view, &mut cdr);
            }
            calls.extend(match is_inbound {
                true => self.inbound_call(&cdr, &archive.cdrs_of_call(cdr.call)?),
                false => self.own_call(&cdr, cdr.billed_s),
            });
            Ok(())
        });
        // The error that has stopped the scan must not be logged as a fault of the storage.
        if is_abandoned() {
            return Err(Problem::timeout(ABANDONED));
        }
        scanned?;
        Ok(calls)
    }

    fn own_call(&self, cdr: &Cdr, talk_s: u32) -> Option<OwnCall> {
        let cost = cdr.carrier_cost.as_ref();
        Some(OwnCall {
            call: cdr.call,
            attempt: cdr.attempt,
            to: Number::of(&cdr.to.number),
            start: cdr.start,
            answer: cdr.answer?,
            talk_s,
            charged_s: cost.and_then(|cost| cost.charged_s).unwrap_or(talk_s),
            cost: cost.filter(|cost| cost.currency == self.currency).map(|cost| cost.amount),
            call_id: cdr.carrier_call_id().and_then(CallKey::of),
        })
    }

    /// A carrier sees one call to the DID, whatever `all` its CDRs are. The CDR that has the cost stands for it.
    fn inbound_call(&self, cdr: &Cdr, all: &[Cdr]) -> Option<OwnCall> {
        let usage = InboundUsage::of(all).filter(|usage| usage.attempt == cdr.attempt)?;
        let first = all.first()?;
        let dialled = first.summary.as_ref().map(|summary| summary.timeline.dialled());
        let to = Number::of(dialled.filter(|did| !did.is_empty()).unwrap_or(&first.to.number));
        Some(OwnCall { to, start: first.start, answer: usage.answer, ..self.own_call(cdr, usage.seconds)? })
    }
}
